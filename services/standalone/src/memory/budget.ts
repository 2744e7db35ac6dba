/**
 * Divides a process's memory and processors among its services. The budget only chooses the values
 * of settings that the operator has not given, so the services know nothing about it.
 * docs/internals/memory.md has the results for some sizes.
 */
import { buildCatalog, targetsOf, type Target } from "@hearth/config";
import { invariant } from "@hearth/errors";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { isScraping } from "@hearth/scraper/config";
import { type WorkClass, type MemoryPoolSettings, type ThreadHeap, THRESHOLDS } from "@hearth/worker-pool";
import { schemas, type HearthSettings } from "../settings.ts";
import type { ContainerLimits } from "./container-limits.ts";

export interface Budget extends ContainerLimits {
  /** The settings to run with. */
  readonly settings: HearthSettings;
  /** The values of the settings for memory and threads that this process uses, by flag. */
  readonly sizes: ReadonlyMap<string, number>;
  readonly threads: ReadonlyMap<string, number>;
  readonly threadHeap: ThreadHeap;
  /**
   * How the limit is divided, in bytes: a safety margin, the code and idle heaps, the buffers when
   * they are full, and `work`, the rest, for worker threads' tasks and the query cache. At run
   * time, tasks and the cache may also use what the others leave free.
   */
  readonly portions: Readonly<Record<"margin" | "code" | "buffers" | "work", number>>;
  readonly work: Omit<MemoryPoolSettings, "limitBytes">;
}

const MIB = 2 ** 20;
/** A process takes this much for Node, its code and its main thread. */
const BASE_BYTES = 128 * MIB;
/** A worker thread takes this much for its code and its heap. */
const THREAD_BYTES = 32 * MIB;
/**
 * The fraction of `BASE_BYTES` and `THREAD_BYTES` that is still in use after a garbage collection.
 */
const IDLE_SHARE = 3 / 4;
/** Below this limit, not even the smallest buffers of all services fit together. */
const MIN_LIMIT_BYTES = 384 * MIB;
/** A process gets one thread per this many bytes, because a thread's tasks need memory too. */
const MEMORY_PER_THREAD_BYTES = 160 * MIB;
/** The minimum for buffers and tasks, so that a process with too little memory still works. */
const MIN_DATA_BYTES = 64 * MIB;
/** Memory is divided by weight among the `BUFFERS` and the work: tasks and the query cache. */
const WORK_WEIGHT = 6;
/**
 * The query cache may fill this fraction of the work's memory, as long as no task needs it. The
 * fraction is lower if the process also runs a compaction worker.
 */
const CACHE_FRACTION = { alone: 3 / 4, besideCompaction: 0.55 };
/**
 * We set this much aside for connections. Their number follows the memory limit up to 2 GiB, and an
 * idle one takes about 16 KiB.
 */
const CONNECTIONS = { fraction: 1 / 16, maxBytes: 128 * MIB };

/** The fractions of the limit that the memory pool guarantees to some classes of tasks. */
const WORK_CLASS_SHARES: readonly { workClass: WorkClass; service: Target; fraction: number }[] = [
  { workClass: "ingest", service: "distributor", fraction: 1 / 32 },
  { workClass: "small queries", service: "query-backend", fraction: 1 / 32 },
  { workClass: "compaction", service: "compaction-worker", fraction: 1 / 16 },
];

/** The settings of each thread pool. The distributor and the segment writer share their threads. */
const THREAD_GROUPS: readonly (readonly { readonly flag: string; readonly service: Target }[])[] = [
  [
    { flag: "distributor.worker-threads", service: "distributor" },
    { flag: "segment-writer.build-threads", service: "segment-writer" },
  ],
  [{ flag: "query-backend.worker-threads", service: "query-backend" }],
  [{ flag: "query-frontend.merge-workers", service: "query-frontend" }],
  [{ flag: "compaction-worker.job-concurrency", service: "compaction-worker" }],
];

interface BufferShare {
  readonly flag: string;
  /** The buffer exists if the process runs one of these. */
  readonly services: readonly Target[];
  readonly weight: number;
  /** The least value that the setting works with. */
  readonly minBytes?: (settings: HearthSettings) => number;
}

const BUFFERS: readonly BufferShare[] = [
  { flag: "server.max-request-memory", services: ["distributor", "query-frontend"], weight: 5 },
  { flag: "distributor.arrivals-memory", services: ["distributor"], weight: 0.5, minBytes: () => 16 * MIB },
  { flag: "distributor.mirror.max-in-flight-bytes", services: ["distributor"], weight: 0.5 },
  {
    flag: "segment-writer.max-in-flight-bytes",
    services: ["segment-writer"],
    weight: 2,
    minBytes: ({ segmentWriter }) => 2 * segmentWriter.maxSegmentBytes,
  },
  { flag: "scrape.max-buffer-memory", services: ["scraper"], weight: 1 },
  { flag: "scrape.max-baseline-memory", services: ["scraper"], weight: 1 },
  { flag: "query-frontend.max-partial-results-size", services: ["query-frontend"], weight: 2 },
];

/**
 * Limits on a single request, response or file. Each is capped at `fraction` of the memory for
 * data, which is what the code and the threads leave. `unitBytes` is the unit of the setting.
 */
const SIZE_LIMITS: readonly { flag: string; service: Target; fraction: number; unitBytes: number }[] = [
  { flag: "distributor.ingestion-body-limit-mb", service: "distributor", fraction: 1 / 4, unitBytes: MIB },
  { flag: "validation.max-recording-size-bytes", service: "distributor", fraction: 1 / 4, unitBytes: 1 },
  { flag: "query-frontend.max-response-size", service: "query-frontend", fraction: 1 / 8, unitBytes: 1 },
  { flag: "query-frontend.max-metadata-size", service: "query-frontend", fraction: 3 / 8, unitBytes: 1 },
  { flag: "symbolizer.index-memory", service: "compaction-worker", fraction: 1 / 2, unitBytes: 1 },
  { flag: "scrape.max-profile-size", service: "scraper", fraction: 1 / 32, unitBytes: 1 },
];

/**
 * A process may have one scrape target per this many bytes, or two if it only scrapes. A target
 * takes far less, unless it has the longest labels and an open connection.
 */
const MEMORY_PER_TARGET_BYTES = 64 * 1024;

/** Below this limit, heaps are kept small, although queries can then take twice the CPU time. */
const TIGHT_BYTES = 1024 * MIB;

/**
 * Compaction jobs are sized so that all concurrent ones fit into this fraction of the memory that
 * the code and the threads leave. It is an upper bound: the largest jobs take about half of it,
 * unless their blocks have no stack traces in common.
 */
const JOBS_FRACTION = 7 / 8;
/** Below this, a job could hardly merge anything. */
const MIN_JOB_BYTES = 96 * MIB;
/** A compaction thread needs more than others, or the blocks of busy services would stay small. */
const MEMORY_PER_JOB_BYTES = 288 * MIB;

/** Uploads to a local directory are free, so segments may be flushed more often there. */
const LOCAL_UPLOADS_PER_HOUR = 12_000;

/**
 * Queries size their tables for this fraction of the memory for data, for all query threads
 * together.
 */
const WORKING_FRACTION = 1 / 3;

/**
 * Plans the budget. Without a limit on memory, all sizes keep their defaults.
 *
 * @param givenFlags - the settings that the operator has given, which stay as they are.
 */
export function planBudget(
  given: HearthSettings,
  givenFlags: ReadonlySet<string>,
  container: ContainerLimits,
): Budget {
  const limits = { ...container, memoryBytes: given.process.memoryLimitBytes || container.memoryBytes };
  const targets = targetsOf(given.process.target);
  const runs = (service: Target): boolean =>
    (targets.includes("all") || targets.includes(service)) &&
    (service !== "scraper" || isScraping(given.scrape));
  const settings = new FlagValues(given);
  const { threads, threadCount } = planThreads(limits, runs, settings);
  const dataBytes = Math.max(MIN_DATA_BYTES, limits.memoryBytes - BASE_BYTES - threadCount * THREAD_BYTES);

  const sizes = new Map<string, number>();
  const choose = (flag: string, derived: number): void =>
    void sizes.set(flag, givenFlags.has(flag) || derived === Infinity ? settings.get(flag) : derived);
  const margin = limits.memoryBytes * (1 - THRESHOLDS.reserve);
  const code = IDLE_SHARE * (BASE_BYTES + threadCount * THREAD_BYTES);
  const distributableBytes = limits.memoryBytes * THRESHOLDS.reserve - code;
  const buffers = BUFFERS.filter(({ services }) => services.some(runs));
  const connectionBytes = Math.min(limits.memoryBytes * CONNECTIONS.fraction, CONNECTIONS.maxBytes);
  const bytesPerWeight =
    Math.max(MIN_DATA_BYTES, distributableBytes - connectionBytes) /
    buffers.reduce((sum, { weight }) => sum + weight, WORK_WEIGHT);
  for (const { flag, weight, minBytes } of buffers)
    choose(
      flag,
      Math.min(Math.max(wholeMib(bytesPerWeight * weight), minBytes?.(given) ?? 0), settings.get(flag)),
    );
  const bufferBytes = [...sizes.values()].reduce((sum, bytes) => sum + bytes, connectionBytes);
  const portions = { margin, code, buffers: bufferBytes, work: distributableBytes - bufferBytes };
  const isDerived = ![...givenFlags].some(
    (flag) => sizes.has(flag) || threads.has(flag) || flag === "segment-writer.max-segment-bytes",
  );
  invariant(
    portions.work > 0 || !isDerived || limits.memoryBytes < MIN_LIMIT_BYTES,
    "the derived budgets fit into the limit",
  );
  const cacheFraction = CACHE_FRACTION[runs("compaction-worker") ? "besideCompaction" : "alone"];
  if (runs("query-backend"))
    choose("query-backend.cache-size", wholeMib(bytesPerWeight * WORK_WEIGHT * cacheFraction));
  for (const { flag, service, fraction, unitBytes } of SIZE_LIMITS)
    if (runs(service)) choose(flag, Math.min(wholeMib(dataBytes * fraction) / unitBytes, settings.get(flag)));

  if (runs("query-backend")) {
    const bytes = wholeMib((dataBytes * WORKING_FRACTION) / threads.get("query-backend.worker-threads")!);
    choose("query-backend.working-memory", Math.min(bytes, settings.get("query-backend.working-memory")));
  }
  if (runs("compaction-worker")) {
    const flag = "compaction-worker.job-memory";
    const bytes = wholeMib((dataBytes * JOBS_FRACTION) / threads.get("compaction-worker.job-concurrency")!);
    choose(flag, Math.min(Math.max(bytes, MIN_JOB_BYTES), settings.get(flag)));
  }

  const counts = [...threads];
  if (runs("scraper") && !givenFlags.has("scrape.max-targets")) {
    const factor = targets.every((target) => target === "scraper") ? 2 : 1;
    const most = Math.floor((factor * dataBytes) / MEMORY_PER_TARGET_BYTES);
    counts.push(["scrape.max-targets", Math.min(most, given.scrape.maxTargets)]);
  }

  if (!givenFlags.has("segment-writer.uploads-per-hour")) {
    const { uploadsPerHour, segmentDurationMs } = given.segmentWriter;
    const usual = given.storage.backend === "filesystem" ? LOCAL_UPLOADS_PER_HOUR : uploadsPerHour;
    // With a budget for every segment, none waits longer than the duration that the user chose.
    const needed = givenFlags.has("segment-writer.segment-duration")
      ? Math.ceil(HOUR_MS / segmentDurationMs)
      : 0;
    const count = Math.max(usual, needed);
    if (count !== uploadsPerHour) counts.push(["segment-writer.uploads-per-hour", count]);
  }

  const isTight = limits.memoryBytes < TIGHT_BYTES;
  const threadHeap = {
    isTight,
    maxOldBytes: limits.memoryBytes / 2,
  };
  const workClasses = WORK_CLASS_SHARES.filter(
    ({ service }) => runs(service) && Number.isFinite(limits.memoryBytes),
  );
  const work = {
    maxTaskBytes: wholeMib(Math.max(MIN_DATA_BYTES, distributableBytes)),
    shares: new Map(
      workClasses.map(({ workClass, fraction }) => [workClass, wholeMib(limits.memoryBytes * fraction)]),
    ),
  };
  return {
    ...limits,
    settings: settings.with([...sizes, ...counts]),
    sizes,
    threads,
    threadHeap,
    portions,
    work,
  };
}

/**
 * One processor is left to the main thread, except by ingest, which uses its last thread only
 * during a backlog. A setting of 0 asks for the derived number.
 */
function planThreads(
  { memoryBytes, cpus }: ContainerLimits,
  runs: (service: Target) => boolean,
  settings: FlagValues,
): { threads: Map<string, number>; threadCount: number } {
  const groups = THREAD_GROUPS.map((group) => group.filter(({ service }) => runs(service))).filter(
    (group) => group.length > 0,
  );
  const byMemory = (memoryBytes - BASE_BYTES) / MEMORY_PER_THREAD_BYTES / groups.length;
  const compactionCpus = groups.length > 1 || runs("metastore") ? cpus / 2 : cpus;
  const cpusOf: Partial<Record<Target, number>> = {
    distributor: cpus,
    "segment-writer": cpus,
    "compaction-worker": Math.min(compactionCpus, (memoryBytes - BASE_BYTES) / MEMORY_PER_JOB_BYTES),
  };
  const threads = new Map<string, number>();
  for (const { flag, service } of groups.flat()) {
    const byCpus = cpusOf[service] ?? cpus - 1;
    threads.set(flag, settings.get(flag) || Math.max(1, Math.floor(Math.min(byCpus, byMemory))));
  }
  const counts = groups.map((group) => Math.max(...group.map(({ flag }) => threads.get(flag)!)));
  return { threads, threadCount: counts.reduce((sum, count) => sum + count, 0) };
}

function wholeMib(bytes: number): number {
  return Math.max(1, Math.floor(bytes / MIB)) * MIB;
}

/** Reads and replaces numeric settings by their flags. */
class FlagValues {
  readonly #byFlag = buildCatalog(schemas).byFlag;
  readonly #settings: Readonly<Record<string, Readonly<Record<string, unknown>>>>;

  constructor(settings: HearthSettings) {
    this.#settings = settings;
  }

  get(flag: string): number {
    const { schema, field } = this.#byFlag.get(flag)!;
    return this.#settings[schema]![field] as number;
  }

  with(values: readonly (readonly [string, number])[]): HearthSettings {
    const settings = { ...this.#settings };
    for (const [flag, value] of values) {
      const { schema, field } = this.#byFlag.get(flag)!;
      settings[schema] = { ...settings[schema], [field]: value };
    }
    return settings as HearthSettings;
  }
}
