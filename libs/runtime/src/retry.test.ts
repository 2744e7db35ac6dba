import { CanceledError, UnavailableError } from "@hearth/errors";
import { ManualClock } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { backoffMs, type HedgeAttempt, hedged } from "./retry.ts";

it.each([
  { minBackoffMs: 100, count: 0, want: 100 },
  { minBackoffMs: 100, count: 3, want: 800 },
  { minBackoffMs: 100, count: 4, want: 1000 },
  { minBackoffMs: 100, count: 5000, want: 1000 },
  { minBackoffMs: 0, count: 5000, want: 0 },
])(
  "a backoff from $minBackoffMs ms is $want ms after $count earlier failures",
  ({ minBackoffMs, count, want }) => {
    expect(backoffMs({ minBackoffMs, maxBackoffMs: 1000 }, count)).toBe(want);
  },
);

const { signal } = new AbortController();
const down = new UnavailableError("down");
const downToo = new UnavailableError("down, too");

interface Plan {
  /** How long the operation runs before it succeeds or fails. */
  readonly afterMs: number;
  readonly error?: Error;
}

/**
 * Runs a hedged call in which each attempt behaves as described in `plans`, and returns a log of
 * what happened.
 */
async function run(plans: Record<HedgeAttempt, Plan>, mayHedge = true) {
  const clock = new ManualClock();
  const log: string[] = [];
  const operation = async (attempt: HedgeAttempt, signal: AbortSignal): Promise<HedgeAttempt> => {
    log.push(`${clock.monotonicMs()} ${attempt} starts`);
    signal.addEventListener("abort", () => log.push(`${clock.monotonicMs()} ${attempt} is aborted`));
    const { afterMs, error } = plans[attempt];
    await clock.sleep(afterMs);
    if (error) throw error;
    return attempt;
  };
  const result = hedged(operation, { afterMs: 500, mayHedge: () => mayHedge }, clock, signal).then(
    (attempt) => log.push(`${clock.monotonicMs()} ${attempt} wins`),
    (error: Error) => log.push(`${clock.monotonicMs()} ${error.message}`),
  );
  await clock.advance(10_000);
  await result;
  return log;
}

describe("hedged", () => {
  it.each([
    {
      name: "makes no second call if the first is fast",
      plans: { first: { afterMs: 100 }, second: { afterMs: 0 } },
      want: ["0 first starts", "100 first is aborted", "100 first wins"],
    },
    {
      name: "makes a second call if the first is slow",
      plans: { first: { afterMs: 2000 }, second: { afterMs: 100 } },
      want: [
        "0 first starts",
        "500 second starts",
        "600 first is aborted",
        "600 second is aborted",
        "600 second wins",
      ],
    },
    {
      name: "uses the result of a slow first call if it finishes earlier",
      plans: { first: { afterMs: 700 }, second: { afterMs: 300 } },
      want: [
        "0 first starts",
        "500 second starts",
        "700 first is aborted",
        "700 second is aborted",
        "700 first wins",
      ],
    },
    {
      name: "returns an error before the second call starts",
      plans: { first: { afterMs: 100, error: down }, second: { afterMs: 0 } },
      want: ["0 first starts", "100 first is aborted", "100 down"],
    },
    {
      name: "ignores an error while the second call is running",
      plans: { first: { afterMs: 600, error: down }, second: { afterMs: 200 } },
      want: [
        "0 first starts",
        "500 second starts",
        "700 first is aborted",
        "700 second is aborted",
        "700 second wins",
      ],
    },
    {
      name: "returns the first error if both calls fail",
      plans: { first: { afterMs: 900, error: down }, second: { afterMs: 100, error: downToo } },
      want: [
        "0 first starts",
        "500 second starts",
        "900 first is aborted",
        "900 second is aborted",
        "900 down, too",
      ],
    },
  ])("$name", async ({ plans, want }) => {
    expect((await run(plans)).sort()).toEqual([...want].sort());
  });

  it("makes no second call if the policy forbids it", async () => {
    const log = await run({ first: { afterMs: 2000 }, second: { afterMs: 0 } }, false);
    expect(log).toEqual(["0 first starts", "2000 first is aborted", "2000 first wins"]);
  });

  it("aborts both calls and leaves no timers when the caller disconnects", async () => {
    const clock = new ManualClock();
    const caller = new AbortController();
    const operation = (_: HedgeAttempt, signal: AbortSignal): Promise<void> => clock.sleep(Infinity, signal);
    const reason = new CanceledError("caller disconnected");
    const result = hedged(operation, { afterMs: 500, mayHedge: () => true }, clock, caller.signal).catch(
      (error: unknown) => error,
    );
    await clock.advance(600);
    expect(clock.sleeperCount).toBe(2);
    caller.abort(reason);
    expect(await result).toBe(reason);
    expect(clock.sleeperCount).toBe(0);
  });
});
