import { basename, join } from "node:path";
import { usageError } from "../../define-command.ts";

/** How to make a program write a CPU profile. */
export interface ProfiledCommand {
  readonly program: string;
  readonly args: readonly string[];
  /** The extension of the files that the program writes. */
  readonly extension: string;
  /** Files to create in the folder before the program starts. */
  readonly helpers?: Readonly<Record<string, string>>;
}

/**
 * Node.js writes its profile only when it exits by itself. This script makes a signal an ordinary
 * exit, unless the program handles the signal.
 */
const EXIT_ON_SIGNAL = `for (const [signal, code] of [["SIGINT", 130], ["SIGTERM", 143]])
  process.on(signal, () => process.listenerCount(signal) === 1 && process.exit(code));
`;

/** In this folder, the script's few samples don't count as the user's own code. */
const EXIT_SCRIPT = "node_modules/hearth/exit.cjs";

/**
 * Adds the flags with which a command profiles itself into `folder`.
 *
 * @throws {UsageError} if we don't know how to profile the program.
 */
export function withProfiler([program = "", ...args]: readonly string[], folder: string): ProfiledCommand {
  const name = basename(program).replace(/\.exe$/iu, "");
  if (name === "node" || name === "nodejs") {
    const flags = ["--cpu-prof", `--cpu-prof-dir=${folder}`, `--require=${join(folder, EXIT_SCRIPT)}`];
    return {
      program,
      args: [...flags, ...args],
      extension: ".cpuprofile",
      helpers: { [EXIT_SCRIPT]: EXIT_ON_SIGNAL },
    };
  }
  if (name === "java") {
    const flags = [
      `-XX:StartFlightRecording=settings=profile,dumponexit=true,filename=${join(folder, "recording.jfr")}`,
      "-XX:FlightRecorderOptions=stackdepth=1024",
      // Otherwise, a sample counts toward the nearest safepoint instead of its own line.
      "-XX:+UnlockDiagnosticVMOptions",
      "-XX:+DebugNonSafepoints",
    ];
    return { program, args: [...flags, ...args], extension: ".jfr" };
  }
  if (name === "go" && args[0] === "test") {
    // Go wants `-C` first. With a profile, it also leaves the test's binary behind.
    const start = args[1] === "-C" ? 3 : args[1]?.startsWith("-C=") ? 2 : 1;
    const flags = [`-cpuprofile=${join(folder, "recording.pprof")}`, `-o=${join(folder, "test")}`];
    return { program, args: args.toSpliced(start, 0, ...flags), extension: ".pprof" };
  }
  throw usageError(
    `cannot profile ${[program, ...(name === "go" ? args.slice(0, 1) : [])].join(" ")}; the command must start with node, java or go test`,
  );
}
