/** The causes were written down from the programs' sources, before anything was recorded. */

export const RECORDED_MS = 780_000;

export interface Incident {
  readonly service: string;
  /** A user knows this beforehand. Show nothing else to someone who tries the incident. */
  readonly symptom: string;
  readonly profileType: string;
  /** Where the incident is. A label is missing if the incident affects all its values. */
  readonly labels: { readonly pod?: string; readonly endpoint?: string };
  readonly cause: string;
  /** The names that count as right, without package or class. The first is the best. */
  readonly functions: readonly string[];
  /** The file of the first function, in the program's sources. */
  readonly file: string;
  /** When the incident starts and ends, counted from the start of the recording. */
  readonly startMs: number;
  readonly endMs: number;
  /**
   * This was measured without a profiler: the extra cores of all affected instances together, the
   * bytes by which each affected instance grew, or the seconds that the slow requests took in all.
   */
  readonly trueAmount: { readonly value: number; readonly unit: "cores" | "bytes" | "seconds" };
}

const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";

export const INCIDENTS: readonly Incident[] = [
  {
    service: "prometheus",
    symptom: "The CPU alert for prometheus fired a few minutes ago, and has cleared again.",
    profileType: CPU,
    labels: { pod: "prometheus-2" },
    cause: "A client asks for quantiles over a subquery, which copies and sorts the points at every step.",
    functions: ["funcQuantileOverTime", "quantile"],
    file: "promql/functions.go",
    startMs: 240_000,
    endMs: 330_000,
    trueAmount: { value: 0.0597, unit: "cores" },
  },
  {
    service: "pushgateway",
    symptom: "The memory of pushgateway keeps growing.",
    profileType: "memory:inuse_space:bytes:space:bytes",
    labels: { pod: "pushgateway-3" },
    cause:
      "A job pushes each run as a new group, which is kept forever, with its labels added to each metric.",
    functions: ["sanitizeLabels"],
    file: "storage/diskmetricstore.go",
    startMs: 240_000,
    endMs: RECORDED_MS,
    trueAmount: { value: 197e6, unit: "bytes" },
  },
  {
    service: "wiremock",
    symptom: "wiremock briefly needed several times its usual CPU.",
    profileType: CPU,
    labels: { pod: "wiremock-1" },
    cause: "A client calls long URLs that match no stub, so all stubs are sorted by their edit distance.",
    functions: [
      "findNearestTo",
      "sortAndTruncate",
      "findTopNearMissesFor",
      "getDistance",
      "normalisedLevenshteinDistance",
    ],
    file: "com/github/tomakehurst/wiremock/verification/NearMissCalculator.java",
    startMs: 600_000,
    endMs: 690_000,
    trueAmount: { value: 0.0886, unit: "cores" },
  },
  {
    service: "wiremock-shop",
    symptom: "For two minutes, some requests to wiremock-shop took almost a second, but its CPU was idle.",
    profileType: "wall:wall:nanoseconds:wall:nanoseconds",
    labels: { endpoint: "/payments" },
    cause: "A client calls a stub with a fixed delay, for which the request's thread sleeps.",
    functions: ["delayIfRequired"],
    file: "com/github/tomakehurst/wiremock/servlet/WireMockHandlerDispatchingServlet.java",
    startMs: 450_000,
    endMs: 570_000,
    trueAmount: { value: 119, unit: "seconds" },
  },
  {
    service: "json-server",
    symptom: "json-server had a CPU spike a few minutes ago.",
    profileType: "process_cpu:cpu:nanoseconds:wall:nanoseconds",
    labels: { pod: "json-server-3" },
    cause: "A client uses the full-text search, which visits every value of every row.",
    functions: ["deepQuery"],
    file: "lib/server/mixins.js",
    startMs: 420_000,
    endMs: 510_000,
    trueAmount: { value: 0.0682, unit: "cores" },
  },
  {
    service: "mountebank",
    symptom: "mountebank needs more memory the longer it runs.",
    profileType: "memory:inuse_space:bytes:inuse_space:bytes",
    labels: {},
    cause:
      "The setting recordRequests is on, so every instance has kept a copy of each request since it started.",
    functions: ["addRequest", "clone"],
    file: "src/models/inMemoryImpostersRepository.js",
    startMs: 0,
    endMs: RECORDED_MS,
    trueAmount: { value: 67.4e6, unit: "bytes" },
  },
  {
    service: "httpbin",
    symptom: "The CPU usage of httpbin jumped for a minute or two, with hardly more requests.",
    profileType: CPU,
    labels: { endpoint: "/bytes" },
    cause: "Clients ask all instances for 100 kB of random bytes, which are drawn one by one.",
    functions: ["random_bytes"],
    file: "httpbin/core.py",
    startMs: 330_000,
    endMs: 420_000,
    trueAmount: { value: 0.0554, unit: "cores" },
  },
  {
    service: "pypiserver",
    symptom: "pypiserver was busy a few minutes ago, and nobody knows why.",
    profileType: CPU,
    labels: { pod: "pypiserver-2", endpoint: "/packages" },
    cause: "A client polls the list of all packages, for which every file is hashed again.",
    functions: ["digest_file", "digest", "fname_and_hash", "list_packages"],
    file: "pypiserver/backend.py",
    startMs: 510_000,
    endMs: 600_000,
    trueAmount: { value: 0.0898, unit: "cores" },
  },
];
