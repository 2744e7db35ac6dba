/**
 * A shell script that measures the CPU time of one program, and can start two at the same moment.
 */
import { readFile, stat } from "node:fs/promises";
import { join } from "node:path";

/** Synchronizes two runs that share one CPU core, so that they start together. */
export interface SharedCore {
  readonly core: number;
  /** The run creates this file when it is ready, and writes to it when it has ended. */
  readonly readyPath: string;
  readonly otherReadyPath: string;
}

export const TIMER_FILE = "timer.sh";

/**
 * With `--pair`, the script waits until the other run is ready, and pins its program to the shared
 * core. The program runs in the background, because only then can the shell pass signals on. The
 * run that ends first keeps its half of the core busy, or the last benchmark iterations of the
 * other would look fast.
 */
export const TIMER = `if [ "$1" != --pair ]; then
  times > "$0.before"
  "$@"
  code=$?
  times > "$0.after"
  exit $code
fi
own=$2 other=$3 core=$4 signal=TERM
shift 4
: > "$own"
until [ -e "$other" ]; do sleep 0.02; done
times > "$0.before"
taskset -c $core "$@" &
trap 'kill -s $signal $! 2> /dev/null; signal=KILL' INT TERM HUP
while wait $!; code=$?; kill -0 $! 2> /dev/null; do :; done
times > "$0.after"
echo ended > "$own"
taskset -c $core /bin/sh -c 'while [ -e "$0" ] && [ ! -s "$0" ]; do :; done' "$other"
exit $code
`;

/** Returns the arguments that go before a command. The script must be in `folder`. */
export function timedCommand(folder: string, sharedCore: SharedCore | undefined): string[] {
  const flags = sharedCore
    ? ["--pair", sharedCore.readyPath, sharedCore.otherReadyPath, String(sharedCore.core)]
    : [];
  return ["/bin/sh", join(folder, TIMER_FILE), ...flags];
}

/** Returns undefined if the script did not run to its end. */
export async function readTimer(
  folder: string,
): Promise<{ cpuNanos: number; clockNanos: number } | undefined> {
  const [before, after] = await Promise.all(
    ["before", "after"].map((name) =>
      readTimes(join(folder, `${TIMER_FILE}.${name}`)).catch(() => undefined),
    ),
  );
  return (
    before &&
    after && { cpuNanos: after.cpuNanos - before.cpuNanos, clockNanos: 1e6 * (after.timeMs - before.timeMs) }
  );
}

/** Adds up the output of the shell's `times`, which has four durations such as `0m1.250s`. */
async function readTimes(path: string): Promise<{ cpuNanos: number; timeMs: number }> {
  const text = await readFile(path, "utf8");
  const durations = text
    .trim()
    .replaceAll(",", ".")
    .split(/\s/u)
    .map((each) => each.split("m"));
  const cpuNanos = durations.reduce(
    (sum, [minutes, seconds = ""]) => sum + 60e9 * Number(minutes) + 1e9 * Number.parseFloat(seconds),
    0,
  );
  return { cpuNanos, timeMs: (await stat(path)).mtimeMs };
}
