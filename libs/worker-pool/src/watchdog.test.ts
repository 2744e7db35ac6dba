import { ManualClock } from "@hearth/testing";
import { expect, it } from "@jest/globals";

import { CHECK_MS, Watchdog, type WatchedThread } from "./watchdog.ts";

interface Behavior {
  /** The share of a processor that the thread gets. */
  readonly cpuShare?: number;
  readonly stepMs?: number;
  readonly timeoutFactor?: number;
  readonly isAbandoned?: boolean;
  readonly isIdle?: boolean;
  readonly limitMs?: number;
}

/** Watches a thread for a minute. Returns the second in which it was ended, and its last stall. */
async function watch(behavior: Behavior): Promise<{ endedAt: number | undefined; stalledMs: number }> {
  const {
    cpuShare = 1,
    stepMs = Infinity,
    timeoutFactor = 1,
    isAbandoned = false,
    limitMs = 5000,
  } = behavior;
  const clock = new ManualClock();
  const startMs = clock.monotonicMs();
  const elapsedMs = (): number => clock.monotonicMs() - startMs;
  let endedAt: number | undefined;
  const thread: WatchedThread = {
    role: "query",
    get work() {
      return behavior.isIdle
        ? undefined
        : {
            steps: Math.floor(elapsedMs() / stepMs),

            timeoutFactor,
            isAbandoned,
          };
    },
    cpuMs: async () => elapsedMs() * cpuShare,
    end: async () => void (endedAt ??= Math.floor(elapsedMs() / 1000)),
  };
  const watchdog = new Watchdog(limitMs, { clock, threads: { all: [thread] } });
  const stop = new AbortController();
  const watching = watchdog.watchUntil(stop.signal).catch(() => {});
  while (elapsedMs() < 60_000) await clock.advance(CHECK_MS);
  stop.abort();
  await watching;
  return { endedAt, stalledMs: watchdog.stalledMsByRole().get("query") ?? 0 };
}

it.each<{ rule: string; behavior: Behavior; endedAt?: number }>([
  { rule: "ends a thread that spins", behavior: {}, endedAt: 5 },
  { rule: "counts only CPU time", behavior: { cpuShare: 0.1 }, endedAt: 50 },
  { rule: "lets a patient thread take longer", behavior: { timeoutFactor: 3 }, endedAt: 15 },
  {
    rule: "ends abandoned work that waits forever",
    behavior: { cpuShare: 0, isAbandoned: true },
    endedAt: 10,
  },
  { rule: "leaves long work that makes steps", behavior: { stepMs: 4000 } },
  { rule: "leaves work that waits for its input", behavior: { cpuShare: 0 } },
  { rule: "leaves an idle thread", behavior: { isIdle: true } },
  { rule: "ends nothing without a limit", behavior: { limitMs: 0, isAbandoned: true } },
])("$rule", async ({ behavior, endedAt }) => {
  expect((await watch(behavior)).endedAt).toBe(endedAt);
});

it("reports how long a thread has made no progress", async () => {
  expect((await watch({ cpuShare: 0 })).stalledMs).toBe(60_000 - CHECK_MS);
  expect((await watch({ stepMs: CHECK_MS })).stalledMs).toBe(0);
});
