/*
 * The SDKs' options that change times, intervals, names or units. Each row runs the program of a
 * calibration with some of them. Where a row expects anything but the truth, the manual says why,
 * in docs/reference/accuracy.md.
 */
import { JAVA_SNIPPET } from "../java-snippet.ts";
import { CALIBRATIONS, type Calibration } from "./calibrations.ts";
import type { Measure } from "./measure.ts";

export interface OptionTrial extends Calibration {
  readonly runSeconds: number;
}

interface Row {
  readonly env?: Readonly<Record<string, string>>;
  readonly command?: string;
  /** The longest time between two uploads, if it is longer than usual. */
  readonly intervalSeconds?: number;
  readonly runSeconds?: number;
  /** Matches the IDs of the types that must arrive. By default, all of the calibration's must. */
  readonly types?: RegExp;
  /** Matches types that are not checked, because the SDK's error depends on the machine or on chance. */
  readonly unmeasured?: RegExp;
  /** Changes what is expected of the types that match. A factor multiplies the usual one. */
  readonly except?: readonly (readonly [RegExp, Partial<Measure>])[];
}

const CPU = /^process_cpu/u;
const ALLOCATIONS = /:alloc_/u;
const LOCKS = /^(?:mutex|block)/u;
const NOT_LIVE = /^(?!memory:live)/u;

/** The timer `itimer` fires at most once per tick of the kernel, whose `CONFIG_HZ` may differ. */
const KERNEL_HZ = 250;
/** The profiler tracks 1,024 samples of 32 KiB, while the program leaks 20 MiB in 10 seconds. */
const JAVA_LIVE_LIMIT = 32 / 20;
const JAVA_MEMORY_AND_LOCKS = { PROFILER_ALLOC: "32k", PROFILER_LOCK: "10ms" };
const JAVA_ALL = { ...JAVA_MEMORY_AND_LOCKS, ALLOC_LIVE: "true" };
const PY_SPY = "cpu_implementation=ProfilerImplementation.PySpy, mem_enabled=False";
const ITIMER = "signal_timer=SignalTimer.ITimer, mem_enabled=False";

export const OPTION_TRIALS: readonly OptionTrial[] = [
  go("upload-1s", { UploadRate: 1e9 }, { except: [[CPU, { pointTolerance: 0.3 }]] }),
  go("upload-2m", { UploadRate: 120e9 }, { intervalSeconds: 120, runSeconds: 380 }),
  go(
    "no-forced-gc",
    { DisableGCRuns: true },
    {
      env: { GOGC: "100", OBJECTS_PER_TICK: "16384" },
      intervalSeconds: 45,
      runSeconds: 260,
      except: [[ALLOCATIONS, { pointTolerance: 0.5 }]],
    },
  ),
  go(
    "no-forced-gc-quiet",
    { DisableGCRuns: true },
    {
      env: { GOGC: "100", OBJECTS_PER_TICK: "1024" },
      intervalSeconds: 135,
      runSeconds: 520,
      unmeasured: ALLOCATIONS,
    },
  ),
  go(
    "flush",
    {},
    {
      env: { FLUSH_INTERVAL: "4s" },
      except: [
        [ALLOCATIONS, { pointTolerance: 0.5 }],
        [LOCKS, { pointTolerance: 0.5 }],
      ],
    },
  ),
  go("no-resets", { DisableAutomaticResets: true }, { env: { FLUSH_INTERVAL: "10s" } }),
  go(
    "types",
    { ProfileTypes: ["cpu", "inuse_space"], SampleRate: 500 },
    { types: /^(?:process_cpu|memory)/u },
  ),

  java("upload-1500ms", { ...JAVA_ALL, UPLOAD_INTERVAL: "1500ms" }, { unmeasured: /:live/u }),
  java(
    "upload-60s",
    { ...JAVA_ALL, UPLOAD_INTERVAL: "60s" },
    { intervalSeconds: 60, runSeconds: 200, except: [[/:live/u, { factor: JAVA_LIVE_LIMIT }]] },
  ),
  java(
    "sampling-duration",
    { ...JAVA_MEMORY_AND_LOCKS, SAMPLING_DURATION: "2500ms" },
    {
      types: NOT_LIVE,
      except: [
        [/./u, { factor: 0.25, pointTolerance: 0.5 }],
        [LOCKS, { factor: 0.9 }],
      ],
    },
  ),
  java(
    "sampling-order",
    { ...JAVA_MEMORY_AND_LOCKS, SAMPLING_DURATION: "3s", SAMPLING_EVENT_ORDER: "itimer,alloc,lock" },
    {
      types: NOT_LIVE,
      except: [
        [/./u, { factor: 0.3, pointTolerance: 0.5 }],
        [/^block/u, { factor: 3 }],
      ],
    },
  ),
  java(
    "interval-1ms",
    { PROFILING_INTERVAL: "1ms" },
    { types: CPU, except: [[CPU, { factor: KERNEL_HZ / 1000 }]] },
  ),
  java(
    "interval-30ms",
    { PROFILING_INTERVAL: "30ms", PROFILER_ALLOC: "512k", PROFILER_LOCK: "330ms" },
    {
      types: NOT_LIVE,
      except: [
        [/tlab_objects/u, { factor: 32 / 512 }],
        [LOCKS, { pointTolerance: 0.5 }],
      ],
    },
  ),
  java("event-cpu", {
    ...JAVA_ALL,
    PROFILER_EVENT: "cpu",
    PROFILING_INTERVAL: "7ms",
    GC_BEFORE_DUMP: "true",
  }),
  java("event-ctimer", { PROFILER_EVENT: "ctimer", PROFILING_INTERVAL: "20ms" }, { types: CPU }),
  trial("java-wall", "java-event-wall", {
    env: { PYROSCOPE_PROFILER_EVENT: "wall", PYROSCOPE_PROFILING_INTERVAL: "20ms" },
  }),
  trial("java-wall", "java-extra-wall", {
    env: { PYROSCOPE_AP_EXTRA_ARGUMENTS: "wall=50ms" },
    except: [[CPU, { atMost: "cpuNanos", pointTolerance: 0.4 }]],
  }),
  java(
    "event-alloc",
    { PROFILER_EVENT: "alloc" },
    { types: ALLOCATIONS, except: [[/tlab_objects/u, { factor: 32 / 512 }]] },
  ),
  java("event-lock", { PROFILER_EVENT: "lock" }, { types: LOCKS }),
  java(
    "jdk-cpu",
    { PROFILER_TYPE: "JFR", PROFILER_EVENT: "cpu", PROFILING_INTERVAL: "20ms" },
    { types: CPU, except: [[CPU, { atMost: "runnableNanos" }]] },
  ),
  java(
    "jdk-alloc",
    { PROFILER_TYPE: "JFR", PROFILER_EVENT: "alloc" },
    { types: ALLOCATIONS, unmeasured: /_objects:|outside_tlab/u },
  ),
  java("jdk-lock", { PROFILER_TYPE: "JFR", PROFILER_EVENT: "lock" }, { types: LOCKS, unmeasured: /^block/u }),
  // In this format, the agent sends no service name.
  java(
    "otlp",
    { FORMAT: "otlp", PROFILING_INTERVAL: "20ms" },
    { command: JAVA_SNIPPET.run.replace("$SERVER_URL", '"$SERVER_URL?name=$SERVICE"'), types: CPU },
  ),

  node("flush-500ms", { flushIntervalMs: 500 }),
  node("flush-1500ms", { flushIntervalMs: 1500 }),
  node("flush-2m", { flushIntervalMs: 120_000 }, { intervalSeconds: 120, runSeconds: 380 }),
  node(
    "interval-1ms",
    { wall: { samplingIntervalMicros: 1000 }, heap: { samplingIntervalBytes: 524_288, stackDepth: 2 } },
    { unmeasured: /^wall/u },
  ),
  node(
    "interval-30ms",
    { wall: { samplingIntervalMicros: 30_000 }, shortenPaths: true, stripFilenames: "dependencies" },
    { except: [[/:samples:/u, { factor: 1 / 3 }]] },
  ),
  node(
    "duration-1s",
    { wall: { samplingDurationMs: 1000 } },
    { except: [[/^process_cpu|:samples:/u, { factor: 0.22 }]], unmeasured: /^wall:wall/u },
  ),
  node(
    "no-cpu-time",
    { wall: { collectCpuTime: false }, stripFilenames: "all" },
    { types: /^(?:wall|memory)/u, unmeasured: /:samples:/u },
  ),

  python("upload-1s", "upload_interval=1, line_no=LineNo.NoLine", { env: { WORKERS: "4" } }),
  python("upload-60s", "upload_interval=60", { intervalSeconds: 60, runSeconds: 200 }),
  python("rate-30", "sample_rate=30, report_pid=True", { env: { WORKERS: "2" } }),
  python("rate-1000", "sample_rate=1000, mem_enabled=False", { types: CPU }),
  python("threads", "line_no=LineNo.First, mem_heap_sample_size=65536, mem_max_nframe=1", {
    env: { THREADS: "pool" },
  }),
  python("short-threads", "mem_enabled=False", {
    env: { THREADS: "short" },
    types: CPU,
    except: [[CPU, { factor: 0.08, pointTolerance: 0.5 }]],
  }),
  python("itimer", ITIMER, { env: { THREADS: "short" }, types: CPU }),
  python("gunicorn", "mem_enabled=False", { command: "venv/bin/python server.py --workers=2", types: CPU }),
  python("gunicorn-preload", "mem_enabled=False", {
    command: "venv/bin/python server.py --workers=2 --threads=4 --preload",
    types: CPU,
  }),
  python("no-cpu", "cpu_enabled=False", { types: /^memory/u }),
  python("no-mem-domain", "mem_enable_mem_domain=False"),
  python("pyspy", `${PY_SPY}, gil_only=False, report_thread_id=True, report_thread_name=True`, {
    types: CPU,
    except: [[CPU, { atMost: "runnableNanos" }]],
  }),
  python("pyspy-gil-only", PY_SPY, { types: CPU, except: [[CPU, { factor: 0.5, atMost: "runnableNanos" }]] }),
  python("pyspy-waiting", `${PY_SPY}, gil_only=False, oncpu=False`, {
    types: CPU,
    except: [[CPU, { quantity: "wallNanos" }]],
  }),
];

/** @param config - fields of `pyroscope.Config`, with durations in nanoseconds. */
function go(name: string, config: object, row: Row = {}): OptionTrial {
  return trial("go", `go-${name}`, { ...row, env: { OPTIONS: JSON.stringify(config), ...row.env } });
}

/** @param variables - environment variables, without `PYROSCOPE_`. */
function java(name: string, variables: Record<string, string>, row: Row = {}): OptionTrial {
  const env = Object.fromEntries(
    Object.entries(variables).map(([key, value]) => [`PYROSCOPE_${key}`, value]),
  );
  return trial("java", `java-${name}`, { ...row, env });
}

/** @param options - options of `Pyroscope.init`. The default interval would make each run long. */
function node(name: string, options: object, row: Row = {}): OptionTrial {
  const env = { OPTIONS: JSON.stringify({ flushIntervalMs: 10_000, ...options }) };
  // V8 does not count its objects, and every upload leaves garbage.
  const unmeasured = new RegExp(["inuse_objects", row.unmeasured?.source ?? []].flat().join("|"), "u");
  return trial("node", `node-${name}`, { ...row, env, unmeasured });
}

/** @param options - arguments of `pyroscope.configure`, beside the signal profiler and memory. */
function python(name: string, options: string, row: Row = {}): OptionTrial {
  return trial("python", `python-${name}`, { ...row, env: { OPTIONS: options, ...row.env } });
}

function trial(program: string, name: string, row: Row): OptionTrial {
  const { env = {}, command, intervalSeconds = 15, runSeconds = 110, types = /./u, except = [] } = row;
  const { installation, commands, measures } = CALIBRATIONS.find(
    (each) => each.name === `calibration-${program}`,
  )!;
  const adapt = (measure: Measure): Measure =>
    except
      .filter(([pattern]) => pattern.test(measure.profileType))
      .reduce<Measure>(
        (sofar, [, change]) => ({ ...sofar, ...change, factor: (sofar.factor ?? 1) * (change.factor ?? 1) }),
        { ...measure, profileMs: 1000 * intervalSeconds },
      );
  return {
    name,
    installation,
    commands: command === undefined ? commands : [command],
    env,
    runSeconds,
    unmeasured: row.unmeasured,
    margins: { warmUpMs: 1000 * (intervalSeconds + 5), tailMs: 1000 * (intervalSeconds + 5) },
    measures: measures
      .filter(({ profileType: id }) => types.test(id) && !row.unmeasured?.test(id))
      .map(adapt),
  };
}
