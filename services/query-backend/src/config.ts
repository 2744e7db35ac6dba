import { defineSettings, setting, type SettingsOf } from "@hearth/config";
import { DEFAULT_WORKING_BYTES } from "./leaf/stacks/memory-limits.ts";

export type QueryBackendSettings = SettingsOf<typeof queryBackendSettings>;

export const queryBackendSettings = defineSettings("Query backend", {
  workerThreads: setting.int({
    flag: "query-backend.worker-threads",
    default: 0,
    min: 0,
    max: 1024,
    doc: "Maximum number of threads that read and sum blocks. They start when there is enough work for them. 0: derived from the processors and -memory-limit.",
  }),
  cacheBytes: setting.sizeBytes({
    flag: "query-backend.cache-size",
    default: 256 * 2 ** 20,
    doc: "Memory for all that query threads keep between queries: decoded blocks, results, symbols and metadata. The threads that run share it as they need it. 0 disables the cache.",
  }),
  workingBytes: setting.sizeBytes({
    flag: "query-backend.working-memory",
    default: DEFAULT_WORKING_BYTES,
    min: 1024,
    doc: "Memory in which each query thread sums stacks. With less, large trees take more rounds.",
  }),
  warmUp: setting.bool({
    flag: "query-backend.warm-up",
    default: true,
    category: "experimental",
    doc: "Once there are profiles, run a few queries in the background, so that the first query of a user is fast. This keeps a query thread in memory even if nobody queries. It applies to a process with both a frontend and a backend.",
  }),
  resolveTimeoutMs: setting.durationMs({
    flag: "symbolizer.resolve-timeout",
    default: "10s",
    doc: "How long a query waits for the bucket when it reads debug information. Then it shows addresses and a warning.",
  }),
  maxConcurrentLeaves: setting.int({
    flag: "query-backend.max-concurrent-reads",
    default: 100,
    min: 1,
    doc: "Maximum number of reads that run or wait. Further reads are rejected, and the frontend tries another backend. Tenants below their fair share may exceed the limit, until there are twice as many reads in total.",
  }),
});
