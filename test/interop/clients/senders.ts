import { readFileSync } from "node:fs";
import { join } from "node:path";

import { CALIBRATIONS, type Calibration } from "./calibration/calibrations.ts";
import { tryRestarts } from "./collector-restarts.ts";
import { ENDPOINT_SENDERS } from "./endpoints/senders.ts";
import { exampleCommands } from "./example-commands.ts";
import type { Expectation } from "./expectation.ts";
import type { Installation } from "./installation.ts";
import { JAVA_SNIPPET } from "./java-snippet.ts";

export interface Program {
  /** The name for `--only`, which by default is also the name of the profiled service. */
  readonly name: string;
  readonly service?: string;
  readonly installation: Installation;
  /** Shell commands that send profiles of `$SERVICE` to `$SERVER_URL`; see access.ts. */
  readonly commands: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

export interface RunnableSender extends Program {
  readonly expectations: readonly Expectation[];
}

/** A sender that starts its own server and makes its own checks. */
export interface Scenario extends Pick<Program, "name" | "installation"> {
  /** Returns a summary, or throws if a check fails. `dir` is the folder of the installation. */
  readonly run: (dir: string, signal: AbortSignal) => Promise<string>;
}

export type Sender =
  | RunnableSender
  | Scenario
  | { readonly name: string; readonly whyNotInstallable: string };

// These amounts are built into the functions `burn`, `allocate` and `contend` of the programs.
const BURNED_NANOS = 3e9;
const ALLOCATED_BYTES = 256 * 2 ** 20;
const CONTENDED_NANOS = 1e9;

const STATIC_LABELS = { region: "eu" };
const ALL_LABELS = { ...STATIC_LABELS, task: "checkout" };

// The examples run as their slow version. Except in Python, half of their orders have the label
// `channel="web"`.
const EXAMPLE_LABELS = { version: "1.1.0" };
const EXAMPLE_ORDERS = 100;

const ROOT = join(import.meta.dirname, "..", "..", "..");

const JAVA_AGENT: Installation = {
  name: "java-agent",
  sourceDir: programDir("java"),
  tools: ["java", "javac", "jar", "mvn"],
  download: ["rm -f agent.jar", JAVA_SNIPPET.download],
  build: ["javac Main.java", "jar cfe app.jar Main Main.class"],
};
const ASYNC_PROFILER: Installation = {
  name: "async-profiler",
  sourceDir: programDir("java"),
  tools: ["java", "javac", "jar", "mvn", "curl"],
  download: [
    "mvn -q dependency:copy -Dartifact=tools.profiler:async-profiler:4.6 -DoutputDirectory=.",
    "jar xf async-profiler-4.6.jar",
  ],
  build: ["javac Main.java"],
};
const JDK: Installation = {
  name: "jdk",
  sourceDir: programDir("java"),
  tools: ["java", "javac", "curl"],
  build: ["javac Main.java"],
};
const OTLP: Installation = {
  name: "otlp",
  sourceDir: programDir("otlp"),
  tools: ["go"],
  download: ["go mod download"],
  build: ["go build -buildvcs=false"],
};
const COLLECTOR: Installation = {
  ...OTLP,
  name: "collector",
  download: ["go mod download", "go -C collector mod download"],
  build: ["go build -buildvcs=false", "go -C collector build -buildvcs=false"],
};
const PY_SPY: Installation = {
  name: "py-spy",
  sourceDir: programDir("python"),
  tools: ["python3", "curl"],
  download: ["python3 -m venv venv", "venv/bin/pip install py-spy==0.4.3"],
};
const RUBY: Installation = {
  name: "ruby",
  sourceDir: programDir("ruby"),
  tools: ["ruby", "gem"],
  download: ['GEM_HOME="$PWD/gems" gem install --conservative --no-document pyroscope:1.1.1'],
};
const RUST: Installation = {
  name: "rust",
  sourceDir: programDir("rust"),
  tools: ["cargo"],
  download: ["cargo fetch"],
  build: ["cargo build --target-dir target"],
};

const FREQUENT_UPLOADS = { PYROSCOPE_UPLOAD_INTERVAL: "3s" };
const JAVA_CPU = cpu(/;Main\.main;Main\.burn$/u);
const JAVA_ALLOCATION: Expectation = {
  profileType: "memory:alloc_in_new_tlab_bytes:bytes:space:bytes",
  labels: STATIC_LABELS,
  path: /;Main\.main;Main\.allocate$/u,
  amount: ALLOCATED_BYTES,
};
const JAVA_CONTENTION: Expectation = {
  profileType: "mutex:delay:nanoseconds:mutex:count",
  labels: STATIC_LABELS,
  path: /;java\/lang\/Thread\.run;.*Main\.contend$/u,
  amount: CONTENDED_NANOS,
};
const GO_CPU = cpu(/;main\.main;.*main\.burn$/u, { labels: ALL_LABELS });
const NODE_ORDER = /:handleOrder:\d+$/u;
const PY_SPY_CPU = cpu(/;main\b[^;]*;burn\b[^;]*$/u, { countsWaiting: true });

export const SENDERS: readonly (Sender | Calibration)[] = [
  example(
    "go",
    ["go"],
    [
      ...orderCpu(/;main\.main;.*\.handleOrder$/u),
      {
        profileType: "memory:alloc_space:bytes:space:bytes",
        labels: EXAMPLE_LABELS,
        path: /\.handleOrder;main\.renderReceipt$/u,
        amount: EXAMPLE_ORDERS * 2 ** 20,
      },
    ],
  ),
  example(
    "node",
    ["node", "npm"],
    [
      ...orderCpu(NODE_ORDER, { profileType: "process_cpu:cpu:nanoseconds:wall:nanoseconds" }),
      ...orderCpu(NODE_ORDER, { profileType: "wall:wall:nanoseconds:wall:nanoseconds", countsWaiting: true }),
    ],
  ),
  example(
    "python",
    ["python3"],
    [cpu(/;main;handle_order$/u, { labels: EXAMPLE_LABELS, amount: { shareOfPrintedCpuTime: 1 } })],
  ),
  example("java", ["java", "javac", "mvn"], orderCpu(/;Shop\.main;.*;Shop\.handleOrder$/u)),
  {
    name: "java-manual",
    installation: JAVA_AGENT,
    commands: [JAVA_SNIPPET.run],
    env: FREQUENT_UPLOADS,
    expectations: [{ ...JAVA_CPU, labels: { ...STATIC_LABELS, version: "1.0.0" } }],
  },
  {
    name: "java-jfr",
    installation: JAVA_AGENT,
    commands: [JAVA_SNIPPET.run],
    env: { ...FREQUENT_UPLOADS, PYROSCOPE_PROFILER_ALLOC: "512k", PYROSCOPE_PROFILER_LOCK: "10ms" },
    expectations: [JAVA_CPU, JAVA_ALLOCATION, JAVA_CONTENTION],
  },
  {
    name: "java-otlp",
    installation: JAVA_AGENT,
    // In OTLP mode, the agent sends no service name or labels, so we put them into the URL.
    commands: [JAVA_SNIPPET.run.replace("$SERVER_URL", '"$SERVER_URL?name=$SERVICE{region=eu}"')],
    env: { ...FREQUENT_UPLOADS, PYROSCOPE_FORMAT: "otlp" },
    expectations: [JAVA_CPU],
  },
  {
    name: "async-profiler-jfr",
    installation: ASYNC_PROFILER,
    // The interval differs from the default sample rate, so the server must read it from the file.
    commands: uploaded("jfr", asyncProfiler("jfr,interval=20ms,alloc=512k,lock=10ms")),
    expectations: [JAVA_CPU, JAVA_ALLOCATION, JAVA_CONTENTION],
  },
  {
    name: "async-profiler-collapsed",
    installation: ASYNC_PROFILER,
    commands: uploaded("folded", asyncProfiler("collapsed,interval=10ms")),
    expectations: [JAVA_CPU],
  },
  {
    name: "flight-recorder",
    installation: JDK,
    commands: uploaded("jfr", "java -XX:StartFlightRecording=filename=recording Main"),
    expectations: [{ ...JAVA_CPU, countsWaiting: true }, JAVA_CONTENTION],
  },
  {
    name: "ruby",
    installation: RUBY,
    commands: ['GEM_HOME="$PWD/gems" ruby main.rb'],
    expectations: [cpu(/\bmain;(?:Object#)?burn$/u, { countsWaiting: true })],
  },
  {
    name: "dotnet",
    whyNotInstallable: "its native profiler is only published as an archive and an image, not on NuGet",
  },
  {
    name: "rust",
    installation: RUST,
    commands: ["target/debug/program"],
    expectations: [cpu(/;program::main;program::burn$/u)],
  },
  {
    name: "py-spy-raw",
    installation: PY_SPY,
    commands: uploaded("folded", pySpy("raw")),
    expectations: [PY_SPY_CPU],
  },
  {
    name: "py-spy-speedscope",
    installation: PY_SPY,
    commands: uploaded("speedscope", pySpy("speedscope")),
    expectations: [PY_SPY_CPU],
  },
  { name: "otlp-grpc", installation: OTLP, commands: ["./program grpc"], expectations: [GO_CPU] },
  { name: "otlp-http", installation: OTLP, commands: ["./program http"], expectations: [GO_CPU] },
  ...["grpc", "http"].map((protocol) => ({
    name: `collector-${protocol}`,
    installation: COLLECTOR,
    commands: [`EXPORTER=otlp_${protocol} sh -e collector/run.sh`],
    expectations: [GO_CPU],
  })),
  ...["grpc", "http"].map((protocol): Scenario => ({
    name: `collector-restarts-${protocol}`,
    installation: COLLECTOR,
    run: (dir, signal) => tryRestarts(`otlp_${protocol}`, dir, signal),
  })),
  {
    name: "curl",
    service: "my-service",
    installation: { ...OTLP, name: "curl", tools: ["go", "curl"] },
    commands: ["./program file", 'sh "$PRINTED/curl-upload.sh"'],
    expectations: [{ ...GO_CPU, labels: {} }],
  },
  {
    name: "profilecli",
    service: "profilecli-upload",
    installation: { ...OTLP, name: "profilecli", tools: ["go", "profilecli"] },
    commands: ["./program file", 'sh "$PRINTED/profilecli-upload.sh"'],
    expectations: [{ ...GO_CPU, labels: {} }],
  },
  ...ENDPOINT_SENDERS,
  ...CALIBRATIONS,
];

/**
 * Selects senders by their names or by the first words of their names, such as `py-spy`.
 *
 * @throws if one of the names selects nothing.
 */
export function selectSenders(names: readonly string[]): (Sender | Calibration)[] {
  const selected = names.flatMap((name) => {
    const matches = SENDERS.filter((sender) => `${sender.name}-`.startsWith(`${name}-`));
    if (matches.length === 0) throw new Error(`unknown sender "${name}"`);
    return matches;
  });
  return [...new Set(selected)];
}

function programDir(name: string): string {
  return join(import.meta.dirname, "programs", name);
}

/** Runs a program in `examples/` with the commands of its README. */
function example(language: string, tools: string[], expectations: Expectation[]): RunnableSender {
  const name = `${language}-example`;
  const sourceDir = join(ROOT, "examples", language);
  const { download, run } = exampleCommands(readFileSync(join(sourceDir, "README.md"), "utf8"));
  // `go run` would otherwise compile the standard library first, which takes long at a low priority.
  const build = language === "go" ? ["go build -o /dev/null ."] : [];
  return {
    name,
    service: `shop-${language}`,
    installation: { name, sourceDir, tools, download: [download], build },
    commands: [run],
    env: { APP_VERSION: EXAMPLE_LABELS.version, ORDERS: String(EXAMPLE_ORDERS) },
    expectations,
  };
}

/** Expects an example's printed CPU time under its version, and half of it in one channel. */
function orderCpu(path: RegExp, overrides: Partial<Expectation> = {}): Expectation[] {
  return [
    { labels: EXAMPLE_LABELS, amount: { shareOfPrintedCpuTime: 1 } },
    { labels: { ...EXAMPLE_LABELS, channel: "web" }, amount: { shareOfPrintedCpuTime: 0.5 } },
  ].map((selection) => cpu(path, { ...selection, ...overrides }));
}

function cpu(path: RegExp, overrides: Partial<Expectation> = {}): Expectation {
  const profileType = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
  return { profileType, labels: STATIC_LABELS, path, amount: BURNED_NANOS, ...overrides };
}

/** Runs a command that writes the file `recording`, and uploads the file as a person would. */
function uploaded(format: "jfr" | "folded" | "speedscope", record: string): string[] {
  const url = `$SERVER_URL/ingest?name=$SERVICE{region=eu}&format=${format}`;
  const login = "$PYROSCOPE_BASIC_AUTH_USER:$PYROSCOPE_BASIC_AUTH_PASSWORD";
  return [
    "rm -f recording",
    record,
    `curl -gsS --fail-with-body -u "${login}" --data-binary @recording "${url}"`,
  ];
}

function asyncProfiler(options: string): string {
  // Unlike the `cpu` event, `itimer` never needs access to the kernel's performance counters.
  const library = `$PWD/linux-${process.arch}/libasyncProfiler.so`;
  return `java "-agentpath:${library}=start,event=itimer,${options},file=recording" Main`;
}

function pySpy(format: string): string {
  return `venv/bin/py-spy record --format ${format} --output recording -- venv/bin/python work.py`;
}
