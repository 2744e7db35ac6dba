/** Says how each incident of incidents.ts is provoked. */
import { join } from "node:path";

import type { Random } from "@hearth/runtime";

import type { Installation } from "../clients/installation.ts";
import { JAVA_SNIPPET } from "../clients/java-snippet.ts";
import { below, type Endpoint, type Request, type Service } from "../releases/service.ts";

/** The fields of `Service` describe the usual traffic, which every instance gets all the time. */
export interface Scenario extends Pick<
  Service,
  "name" | "start" | "endpoints" | "requestsPerSecond" | "warmUpRequests"
> {
  readonly installation: Installation;
  readonly podCount: number;
  readonly isScraped?: boolean;
  /** A command that prints the bytes of the live heap, as the runtime counts them. */
  readonly heapCommand?: string;
  /** One more client, which calls each affected instance during the incident. */
  readonly trigger?: Trigger;
}

export interface Trigger {
  readonly request: (random: Random) => Request;
  /** The pause after a response. A multiple of `tookMs` adapts to the machine's speed. */
  readonly pauseMs: (tookMs: number) => number;
}

const GO = installation("go", {
  tools: ["apt-get", "dpkg", "curl"],
  download: ["apt-get download prometheus prometheus-pushgateway"],
  build: ['for file in *.deb; do dpkg -x "$file" .; done'],
});
const JAVA = installation("java", {
  tools: ["java", "javac", "mvn"],
  download: [
    JAVA_SNIPPET.download,
    "mvn -q dependency:copy -Dartifact=org.wiremock:wiremock-standalone:3.9.1 -DoutputDirectory=. -Dmdep.stripVersion",
  ],
  build: ["javac -cp agent.jar:wiremock-standalone.jar Serve.java"],
});
const NODE = installation("node", {
  tools: ["node", "npm", "curl"],
  download: ["npm install --no-audit --no-fund"],
});
const PYTHON = installation("python", {
  tools: ["python3"],
  download: ["python3 -m venv venv", "venv/bin/pip install -r requirements.txt"],
  build: [
    "mkdir -p packages",
    "for n in $(seq 0 59); do head -c 1M /dev/zero >packages/lib$n-1.0.tar.gz; done",
  ],
});

const WIREMOCK = {
  installation: JAVA,
  start:
    'env PYROSCOPE_APPLICATION_NAME=app PYROSCOPE_FORMAT=jfr PYROSCOPE_LABELS="pod=$POD" ' +
    "java -Xmx256m -javaagent:agent.jar -cp .:wiremock-standalone.jar Serve",
  requestsPerSecond: 8,
  warmUpRequests: 2000,
  endpoints: gets(100, "/orders/$N", "/customers/$N", "/payments/$N"),
};
const BATCH_METRICS = Array.from({ length: 300 }, (_, n) => `rows_total{table="t${n}"} ${n}\n`).join("");
const EVENTS = Array.from({ length: 500 }, (_, id) => ({ id, type: "page_view" }));

export const SCENARIOS: readonly Scenario[] = [
  {
    name: "prometheus",
    installation: GO,
    start: "sh -e prometheus.sh",
    isScraped: true,
    podCount: 3,
    requestsPerSecond: 5,
    warmUpRequests: 0,
    endpoints: gets(
      1,
      "/metrics",
      "/api/v1/labels",
      promQuery('{job="prometheus"}'),
      promQuery("sum by (le) (rate(prometheus_http_request_duration_seconds_bucket[1m]))"),
    ),
    trigger: {
      request: () => ({
        path: promQuery("max_over_time(quantile_over_time(0.99, sin(vector(time()))[30m:1s])[30m:15s])"),
      }),
      pauseMs: (tookMs) => 3 * tookMs,
    },
  },
  {
    name: "pushgateway",
    installation: GO,
    start:
      'usr/bin/prometheus-pushgateway --persistence.file= --push.disable-consistency-check --web.listen-address="127.0.0.1:$PORT"',
    isScraped: true,
    heapCommand: `curl -sS "127.0.0.1:$PORT/debug/pprof/heap?debug=1&gc=1" | sed -n 's/^# HeapAlloc = //p'`,
    podCount: 3,
    requestsPerSecond: 5,
    warmUpRequests: 400,
    endpoints: [{ name: "push", weight: 1, request: (random) => pushMetrics(below(80, random)) }],
    trigger: { request: (random) => pushMetrics(below(1e9, random)), pauseMs: () => 600 },
  },
  {
    ...WIREMOCK,
    name: "wiremock",
    podCount: 3,
    trigger: {
      request: (random) => ({
        path: `/v2/orders/${below(100, random)}?token=${"0123456789".repeat(60)}`,
        expectedStatus: 404,
      }),
      pauseMs: (tookMs) => 3 * tookMs,
    },
  },
  {
    ...WIREMOCK,
    name: "wiremock-shop",
    start: `env PYROSCOPE_PROFILER_EVENT=wall ${WIREMOCK.start} labeled`,
    podCount: 1,
    trigger: { request: () => ({ path: "/payments/pending" }), pauseMs: () => 0 },
  },
  {
    name: "json-server",
    installation: NODE,
    start: 'node -r ./profile.cjs node_modules/.bin/json-server -q -H 127.0.0.1 -p "$PORT" database.cjs',
    podCount: 3,
    requestsPerSecond: 4,
    warmUpRequests: 200,
    endpoints: gets(25, "/posts/$N", "/posts?_sort=views&_page=$N", "/comments?postId=$N"),
    trigger: { request: () => ({ path: "/comments?q=refund" }), pauseMs: (tookMs) => 3 * tookMs },
  },
  {
    name: "mountebank",
    installation: NODE,
    start:
      'node --expose-gc -r ./profile.cjs node_modules/.bin/mb start --host 127.0.0.1 --port "$((PORT + 1000))" --pidfile "$POD.pid" --nologfile --loglevel warn --configfile imposters.ejs',
    heapCommand: 'curl -sS --unix-socket "$POD.sock" localhost',
    podCount: 2,
    requestsPerSecond: 6,
    warmUpRequests: 100,
    endpoints: [{ name: "events", weight: 1, request: () => ({ path: "/events", body: EVENTS }) }],
  },
  {
    name: "httpbin",
    installation: PYTHON,
    start: "venv/bin/python serve.py httpbin",
    podCount: 2,
    requestsPerSecond: 8,
    warmUpRequests: 20,
    endpoints: gets(1000, "/get?id=$N", "/html", "/gzip", "/uuid", "/bytes/$N"),
    trigger: { request: () => ({ path: "/bytes/100000" }), pauseMs: (tookMs) => 7 * tookMs },
  },
  {
    name: "pypiserver",
    installation: PYTHON,
    start: "venv/bin/python serve.py pypiserver",
    podCount: 3,
    requestsPerSecond: 3,
    warmUpRequests: 20,
    endpoints: gets(60, "/", "/simple/", "/simple/lib$N/", "/packages/lib$N-1.0.tar.gz"),
    trigger: { request: () => ({ path: "/packages/" }), pauseMs: (tookMs) => 3 * tookMs },
  },
];

function installation(name: string, steps: Omit<Installation, "name" | "sourceDir">): Installation {
  return { name, sourceDir: join(import.meta.dirname, "programs", name), ...steps };
}

/** Returns equally busy endpoints. `$N` in a path stands for a random number below `limit`. */
function gets(limit: number, ...paths: string[]): Endpoint[] {
  return paths.map((name) => ({
    name,
    weight: 1,
    request: (random) => ({ path: name.replace("$N", String(below(limit, random))) }),
  }));
}

function promQuery(query: string): string {
  return `/api/v1/query?query=${encodeURIComponent(query)}`;
}

function pushMetrics(run: number): Request {
  return { path: `/metrics/job/import/team/data/region/eu/run/${run}`, body: BATCH_METRICS };
}
