import { noise } from "./noise.ts";
import type { Language } from "./services.ts";

export interface ValueType {
  readonly type: string;
  readonly unit: string;
}

interface SampleType extends ValueType {
  /** The sum of the sample values in one profile, for a pod that uses one core. */
  readonly perCore: number;
  /** The live heap does not follow the load, and only the live heap shows a leak. */
  readonly isLiveHeap?: boolean;
}

/** Describes one kind of profile that an SDK sends. */
export interface Profiler {
  /** The value of the label `__name__`. */
  readonly name: string;
  readonly intervalMs: number;
  readonly samplesPerProfile: number;
  readonly periodType: ValueType;
  readonly period: number;
  readonly sampleTypes: readonly SampleType[];
  /**
   * Returns a factor that turns a stack trace's share of the CPU time into its weight in this kind
   * of profile. A factor of 0 leaves the stack trace out.
   */
  readonly weigh: (names: readonly string[]) => number;
}

// Real SDKs send a profile every 10 to 60 seconds. Longer intervals let the demo load quickly. Two
// minutes is the step of a three-hour chart, so the default view loses no detail.
const CPU_INTERVAL_MS = 120_000;
const OTHER_INTERVAL_MS = 300_000;

const cpu: Profiler = {
  name: "process_cpu",
  intervalMs: CPU_INTERVAL_MS,
  samplesPerProfile: 48,
  periodType: { type: "cpu", unit: "nanoseconds" },
  period: 10_000_000,
  sampleTypes: [{ type: "cpu", unit: "nanoseconds", perCore: CPU_INTERVAL_MS * 1e6 }],
  weigh: () => 1,
};

const goroutines: Profiler = {
  name: "goroutines",
  intervalMs: OTHER_INTERVAL_MS,
  samplesPerProfile: 8,
  periodType: { type: "goroutine", unit: "count" },
  period: 1,
  sampleTypes: [{ type: "goroutine", unit: "count", perCore: 900 }],
  weigh: ([leaf = ""]) => (/Syscall6|futex$/u.test(leaf) ? 1 : 0),
};

const mutex: Profiler = {
  name: "mutex",
  intervalMs: OTHER_INTERVAL_MS,
  samplesPerProfile: 8,
  periodType: { type: "contentions", unit: "count" },
  period: 1,
  sampleTypes: [
    { type: "contentions", unit: "count", perCore: 24_000 },
    { type: "delay", unit: "nanoseconds", perCore: 5e9 },
  ],
  weigh: ([leaf]) => (leaf === "sync.(*Mutex).Lock" ? 1 : 0),
};

const liveHeap = [
  { type: "inuse_objects", unit: "count", perCore: 9e5, isLiveHeap: true },
  { type: "inuse_space", unit: "bytes", perCore: 1.6e8, isLiveHeap: true },
];
const goAllocations = [
  { type: "alloc_objects", unit: "count", perCore: 1.5e8 },
  { type: "alloc_space", unit: "bytes", perCore: 1.8e10 },
];
const javaAllocations = [
  { type: "alloc_in_new_tlab_objects", unit: "count", perCore: 6e4 },
  { type: "alloc_in_new_tlab_bytes", unit: "bytes", perCore: 3e10 },
];

export const PROFILERS: Record<Language, readonly Profiler[]> = {
  go: [cpu, memory([...goAllocations, ...liveHeap]), goroutines, mutex],
  java: [cpu, memory(javaAllocations)],
  // The Node.js SDK measures CPU time with its wall-clock profiler.
  node: [{ ...cpu, periodType: { type: "wall", unit: "nanoseconds" } }, memory(liveHeap)],
  python: [cpu],
  rust: [cpu],
};

function memory(sampleTypes: readonly SampleType[]): Profiler {
  return {
    name: "memory",
    intervalMs: OTHER_INTERVAL_MS,
    samplesPerProfile: 24,
    periodType: { type: "space", unit: "bytes" },
    period: 524_288,
    sampleTypes,
    // A few functions allocate most of the memory.
    weigh: ([leaf = ""]) => (/runtime|syscall|::/u.test(leaf) ? 0 : noise("memory", leaf) ** 3),
  };
}
