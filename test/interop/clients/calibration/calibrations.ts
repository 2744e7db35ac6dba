import { join } from "node:path";

import type { Installation } from "../installation.ts";
import { JAVA_SNIPPET } from "../java-snippet.ts";
import type { Program } from "../senders.ts";
import type { Measure } from "./measure.ts";
import type { Quantity } from "./truth.ts";

export interface Calibration extends Program {
  /** A type that arrives but is not listed here fails the calibration. */
  readonly measures: readonly Measure[];
  /** Matches the types that may arrive without a measure, because nothing tells their true values. */
  readonly unmeasured?: RegExp | undefined;
  /** These parts of a run contain the program's setup, or may not have been uploaded. */
  readonly margins?: { readonly warmUpMs: number; readonly tailMs: number };
}

const SAMPLES_PER_NANO = 1e-7;
const JAVA_OBJECT_BYTES = 128;
/** This is less than the usual 512 KiB, so that a slow leak gives enough samples. */
const JAVA_ALLOC_BYTES = 32_768;
/** The JVM's allocation sampler scatters more than its number of samples explains. */
const JAVA_SAMPLER_TOLERANCE = 0.45;
const JAVA_UPLOAD_SECONDS = 10;

const CPU = rate("process_cpu:cpu:nanoseconds:cpu:nanoseconds", "cpuNanos");
/** A profiler that samples by the clock also counts a thread that waits for a core. */
const RUNNING: Measure = { ...CPU, atMost: "runnableNanos", profileMs: 10_000 };
const WALL: Measure = {
  ...rate("wall:wall:nanoseconds:wall:nanoseconds", "wallNanos"),
  withoutIdle: "busyNanos",
};
const HEAP = level("memory:inuse_space:bytes:space:bytes", "heldBytes");
const MEMORY = [
  HEAP,
  level("memory:inuse_objects:count:space:bytes", "heldObjects"),
  rate("memory:alloc_space:bytes:space:bytes", "allocatedBytes"),
  rate("memory:alloc_objects:count:space:bytes", "allocatedObjects"),
];

const JAVA = installation("java", {
  tools: ["java", "javac", "jar", "mvn"],
  download: ["rm -f agent.jar", JAVA_SNIPPET.download],
  build: ["javac Main.java", "jar cfe app.jar Main Main.class"],
});
const PYTHON = {
  installation: installation("python", {
    tools: ["python3"],
    download: ["python3 -m venv venv", "venv/bin/pip install pyroscope-io==2.0.1 gunicorn==27.0.1"],
  }),
  commands: ["venv/bin/python main.py"],
  measures: [{ ...CPU, profileMs: 10_000 }, ...MEMORY],
};

export const CALIBRATIONS: readonly Calibration[] = [
  {
    name: "calibration-go",
    installation: installation("go", {
      tools: ["go"],
      download: ["go mod download"],
      build: ["go build -buildvcs=false"],
    }),
    commands: ["./program"],
    measures: [
      CPU,
      rate("process_cpu:samples:count:cpu:nanoseconds", "cpuNanos", SAMPLES_PER_NANO),
      ...MEMORY,
      level("goroutine:goroutine:count:goroutine:count", "goroutines"),
      ...locks("contentions"),
    ],
  },
  {
    name: "calibration-java",
    installation: JAVA,
    commands: [JAVA_SNIPPET.run],
    env: {
      PYROSCOPE_PROFILER_ALLOC: String(JAVA_ALLOC_BYTES),
      PYROSCOPE_ALLOC_LIVE: "true",
      PYROSCOPE_PROFILER_LOCK: "10ms",
    },
    measures: [
      // A point has only about 100 samples, and the leak makes the collector work in bursts.
      { ...CPU, pointTolerance: 0.3 },
      ...[
        rate("memory:alloc_in_new_tlab_bytes:bytes:space:bytes", "allocatedBytes"),
        // As in Pyroscope, this type counts the samples.
        rate(
          "memory:alloc_in_new_tlab_objects:count:space:bytes",
          "allocatedObjects",
          JAVA_OBJECT_BYTES / JAVA_ALLOC_BYTES,
        ),
        // The program frees nothing, but the agent knows only the objects since its last upload.
        {
          ...level("memory:live_bytes:bytes:objects:count", "allocatedBytes", JAVA_UPLOAD_SECONDS),
          isDrawnAsRate: true,
        },
        level("memory:live:count:objects:count", "allocatedObjects", JAVA_UPLOAD_SECONDS),
      ].map((measure) => ({ ...measure, pointTolerance: JAVA_SAMPLER_TOLERANCE })),
      ...locks(),
    ],
  },
  {
    name: "calibration-java-wall",
    installation: { ...JAVA, name: "calibration-java-wall" },
    commands: [JAVA_SNIPPET.run],
    env: { PYROSCOPE_PROFILER_EVENT: "wall" },
    measures: [WALL, RUNNING],
  },
  {
    name: "calibration-node",
    installation: installation("node", { tools: ["node", "npm"], download: ["npm install"] }),
    commands: ["node main.js"],
    // The first snapshot of the heap is taken after a minute.
    margins: { warmUpMs: 65_000, tailMs: 20_000 },
    measures: [
      rate("process_cpu:cpu:nanoseconds:wall:nanoseconds", "cpuNanos"),
      // The SDK counts the samples of an idle event loop, but gives them no wall time.
      { ...WALL, quantity: "busyNanos", profileMs: 60_000 },
      {
        ...rate("wall:samples:count:wall:nanoseconds", "wallNanos", SAMPLES_PER_NANO),
        withoutIdle: "busyNanos",
        profileMs: 60_000,
      },
      HEAP,
      level("memory:inuse_objects:count:space:bytes", "heldObjects"),
    ],
  },
  { name: "calibration-python", ...PYTHON },
  { name: "calibration-python-workers", ...PYTHON, env: { WORKERS: "4" } },
  {
    name: "calibration-rust",
    installation: installation("rust", {
      tools: ["cargo", "make"],
      download: ["cargo fetch"],
      build: ["cargo build --target-dir target"],
    }),
    commands: ["target/debug/program"],
    env: { _RJEM_MALLOC_CONF: "prof:true,prof_active:true" },
    measures: [CPU, HEAP],
  },
];

function installation(language: string, steps: Omit<Installation, "name" | "sourceDir">): Installation {
  return {
    name: `calibration-${language}`,
    sourceDir: join(import.meta.dirname, "programs", language),
    ...steps,
  };
}

function rate(profileType: string, quantity: Quantity, factor = 1): Measure {
  return { profileType, isLevel: false, quantity, factor };
}

function level(profileType: string, quantity: Quantity, factor = 1): Measure {
  return { profileType, isLevel: true, quantity, factor };
}

function locks(periodType?: string): Measure[] {
  return ["mutex", "block"].flatMap((name) => [
    rate(`${name}:delay:nanoseconds:${periodType ?? name}:count`, "waitNanos"),
    rate(`${name}:contentions:count:${periodType ?? name}:count`, "waits"),
  ]);
}
