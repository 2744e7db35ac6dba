import { defineSettings, setting, type SettingsOf } from "@hearth/config";

export type DistributorSettings = SettingsOf<typeof distributorSettings>;

export const distributorSettings = defineSettings(
  "Distributor",
  {
    pushTimeoutMs: setting.durationMs({
      flag: "distributor.push.timeout",
      yamlAliases: ["distributor.pushtimeout"],
      default: "10s",
      min: "1ms",
      doc: "Time limit for storing a push. When it is exceeded, the request fails with an error that clients retry.",
    }),
    maxGroupWaitMs: setting.durationMs({
      flag: "distributor.push.max-group-wait",
      default: "250ms",
      doc: "Longest time that a push waits to be processed together with others of its tenant, which saves CPU. Pushes wait for at most 50 ms, unless the segment writer is in the same process and would not flush them any sooner. 0: process each push on its own.",
    }),
    maxProfilesPerPush: setting.int({
      flag: "distributor.push.max-profiles",
      default: 3000,
      min: 1,
      doc: "Maximum number of profiles in one Push request. Each thousand profiles delays other requests by a few milliseconds.",
    }),
    workerThreads: setting.int({
      flag: "distributor.worker-threads",
      default: 0,
      min: 0,
      max: 1024,
      doc: "Number of threads that decode profiles. 0: derived from the processors and -memory-limit. If the segment writer runs in the same process, both share their threads, and the larger of the two numbers applies.",
    }),
    placementIntervalMs: setting.durationMs({
      flag: "adaptive-placement.placement-rules-update-interval",
      default: "15s",
      min: "100ms",
      doc: "How often the metastore's leader adapts the number of each dataset's shards to its load. Distributors ask for the rules this often, and at least once a second.",
    }),
    arrivalsMemoryBytes: setting.sizeBytes({
      flag: "distributor.arrivals-memory",
      default: 64 << 20,
      min: 16 << 20,
      doc: "Memory limit for the latest arrivals of all tenants, which the Server view (/status) shows. When it is reached, the tenants that have been idle longest are forgotten.",
    }),
    mirrorUrl: setting.secret({
      flag: "distributor.mirror.url",
      default: "",
      doc: "URL of a second server, Hearth or Pyroscope, that gets a copy of each accepted request. Clients do not wait for it. It may contain user:password@ for basic authentication. Empty: no copies.",
    }),
    mirrorTimeoutMs: setting.durationMs({
      flag: "distributor.mirror.timeout",
      default: "10s",
      min: "1ms",
      doc: "Time limit for sending a copy. Failed copies are not retried.",
    }),
    mirrorMaxInFlightBytes: setting.sizeBytes({
      flag: "distributor.mirror.max-in-flight-bytes",
      default: 64 << 20,
      min: 64 << 10,
      doc: "Memory for copies that are being sent; each counts as at least 64 KiB. Further copies are dropped.",
    }),
  },
  ({ mirrorUrl }) =>
    mirrorUrl === "" || /^https?:$/u.test(URL.parse(mirrorUrl)?.protocol ?? "")
      ? []
      : [
          "-distributor.mirror.url must be a URL that starts with http:// or https://, such as http://pyroscope:4040",
        ],
);
