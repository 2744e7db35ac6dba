import { defineSettings, setting, type SettingsOf } from "@hearth/config";

export type CompactionWorkerSettings = SettingsOf<typeof compactionWorkerSettings>;

export const compactionWorkerSettings = defineSettings("Compaction worker", {
  jobConcurrency: setting.int({
    flag: "compaction-worker.job-concurrency",
    yamlAliases: ["compaction_worker.job_capacity"],
    default: 0,
    min: 0,
    max: 1024,
    doc: "Maximum number of concurrent jobs. 0: derived from the processors and -memory-limit.",
  }),
  jobPollIntervalMs: setting.durationMs({
    flag: "compaction-worker.job-poll-interval",
    default: "5s",
    min: "100ms",
    doc: "Interval between polls for jobs. The worker also polls as soon as a job ends.",
  }),
  startDelayMs: setting.durationMs({
    flag: "compaction-worker.start-delay",
    default: "10s",
    doc: "Delay before the first compaction if the process also runs other services, so that compaction does not compete with its first pushes and queries for CPU.",
  }),
  requestTimeoutMs: setting.durationMs({
    flag: "compaction-worker.request-timeout",
    default: "5s",
    min: "1ms",
    doc: "Timeout of a poll for jobs.",
  }),
  cleanupMaxDurationMs: setting.durationMs({
    flag: "compaction-worker.cleanup-max-duration",
    default: "15s",
    min: "1ms",
    doc: "Time limit for removing the objects of one job.",
  }),
  tempDir: setting.string({
    flag: "compaction-worker.temp-dir",
    default: "",
    doc: "Folder for compaction outputs that are too large to wait for their upload in memory. Empty: the system's folder for temporary files.",
  }),
  jobMemoryBytes: setting.sizeBytes({
    flag: "compaction-worker.job-memory",
    default: 512 << 20,
    min: 64 << 20,
    doc: "Memory that one job may take. A job merges only as many blocks as are predicted to fit, which also limits what a query needs to read one service of a block.",
  }),
  maxBytesPerSecond: setting.sizeBytes({
    flag: "compaction-worker.max-bytes-per-second",
    minUnlessOff: 2 ** 10,
    default: 0,
    doc: "Maximum bytes per second that compactions read from object storage; the same limit applies to writes. 0: no limit.",
  }),
  niceness: setting.int({
    flag: "compaction-worker.niceness",
    default: 10,
    min: 0,
    max: 19,
    doc: "Niceness of the threads for large merges and for debug files, as with nice(1); higher values give them a lower priority. Values below 5 count as 5. Linux only.",
  }),
});
