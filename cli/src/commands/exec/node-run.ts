/** Collects the files that `node-recorder.ts` wrote in the Node.js processes of a `hearth exec`. */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { systemClock } from "@hearth/runtime";
import type { Recording } from "../../sources/recordings.ts";
import { JoinedProfile } from "./join-profiles.ts";
import type { ThreadRecord } from "./node-recorder.ts";
import { SourceMaps } from "./source-maps.ts";

/** A shell or npm may end while its child is still shutting down. */
const CHILD_EXIT_TIMEOUT_MS = 5000;
const POLL_MS = 50;

export interface EndedRun {
  readonly folder: string;
  readonly host: Pick<NodeJS.Process, "kill">;
  /** The CPU time of all processes that were waited for, if the system tells. */
  readonly cpuNanos: number | undefined;
  /** A signal that we forwarded. A shell exits on it without forwarding it to its children. */
  readonly signal: NodeJS.Signals | undefined;
}

/** Returns one profile for all processes and threads, with source maps applied. */
export async function collectNodeRun(run: EndedRun): Promise<Partial<Recording>> {
  const { folder, cpuNanos } = run;
  const runningCount = await waitForRunningChildren(run);
  const names = (await readdir(folder)).sort();
  const [joined, maps] = [new JoinedProfile(), new SourceMaps()];
  const processes = new Map<number, Record<"total" | "recorded" | "busy" | "overhead", number>>();
  for (const name of names.filter((each) => each.endsWith(".json"))) {
    const { pid, profile, mapUrls, cpuMicros, threadMicros } = JSON.parse(
      await readFile(join(folder, name), "utf8"),
    ) as ThreadRecord;
    const micros = processes.get(pid) ?? { total: 0, recorded: 0, busy: 0, overhead: 0 };
    processes.set(pid, Object.assign(micros, cpuMicros));
    if (!profile) continue;
    const nodes = profile.nodes.map((node) => maps.apply(node, mapUrls[node.callFrame.scriptId]));
    const { busyMicros, overheadMicros } = joined.add(
      { ...profile, nodes },
      threadMicros ?? cpuMicros?.recorded,
    );
    micros.busy += busyMicros;
    micros.overhead += overheadMicros;
  }
  // Launchers such as npm, the start of Node.js and the profiler are not the program's work.
  let [profiledNanos, runNanos, knownNanos] = [0, 0, 0];
  for (const { total, recorded, busy, overhead } of processes.values()) {
    // Without CPU times per thread, `busy` includes wall-clock time of workers, so it is capped.
    const profiled = Math.min(busy, recorded);
    profiledNanos += 1000 * profiled;
    runNanos += 1000 * Math.max(profiled, recorded - overhead);
    knownNanos += 1000 * total;
  }
  runNanos += Math.max(0, (cpuNanos ?? 0) - knownNanos);
  // `cpuNanos` includes killed processes, so with it only the running ones are unaccounted for.
  const lostCount = cpuNanos === undefined ? unsavedPids(names).length : runningCount;
  return {
    ...(!joined.isEmpty && { file: new File([JSON.stringify(joined)], "recording.cpuprofile") }),
    coverage: { profiledNanos, runNanos, lostCount },
    warnings: maps.warnings,
  };
}

/** Returns the number of processes that are still running in the end. */
async function waitForRunningChildren({ folder, host, signal }: EndedRun): Promise<number> {
  for (let waitedMs = 0; ; waitedMs += POLL_MS) {
    const pids = new Set([...(await startingPids(folder)), ...unsavedPids(await readdir(folder))]);
    // The signal 0 only tests whether a process exists.
    const running = [...pids].filter((pid) => {
      try {
        return host.kill(pid, waitedMs === 0 ? (signal ?? 0) : 0);
      } catch {
        return false;
      }
    });
    if (running.length === 0 || waitedMs >= CHILD_EXIT_TIMEOUT_MS) return running.length;
    await systemClock.sleep(POLL_MS);
  }
}

/** On Linux, finds the processes of a run even if they have not loaded the recorder yet. */
async function startingPids(folder: string): Promise<number[]> {
  const names = await readdir("/proc").catch(() => []);
  const pids = [];
  for (const pid of names.map(Number).filter(Number.isInteger)) {
    const environment = await readFile(`/proc/${pid}/environ`, "utf8").catch(() => "");
    if (environment.includes(folder)) pids.push(pid);
  }
  return pids;
}

/** Returns the processes whose main thread (number 0) has not saved its profile yet. */
function unsavedPids(names: readonly string[]): number[] {
  return names.filter((name) => name.endsWith("-0.running")).map((name) => Number.parseInt(name, 10));
}
