import { CanceledError, InvalidArgumentError, isRetryable, MemoryLimitError } from "@hearth/errors";
import { ManualClock } from "@hearth/testing";
import { expect, it } from "@jest/globals";

import {
  BACKGROUND_WAIT_MS,
  COLLECTION_WAIT_MS,
  MemoryPool,
  type Reservation,
  type TaskKind,
} from "./memory-pool.ts";

const MIB = 2 ** 20;
const never = new AbortController().signal;

/**
 * The memory pool hands out up to 820 MiB. With the default base, 600 remain, of which 100 are
 * shares.
 */
function memoryPoolOf(baseMib = 220) {
  const clock = new ManualClock();
  const shares = new Map([
    ["compaction", 80 * MIB],
    ["small queries", 20 * MIB],
  ] as const);
  const measure = () => ({ baseBytes: baseMib * MIB, cacheBytes: 0 });
  const memoryPool = new MemoryPool(
    { limitBytes: 1000 * MIB, maxTaskBytes: 700 * MIB, shares },
    { clock, measure },
  );
  const started: { name: string; reservation: Reservation }[] = [];
  const errors: unknown[] = [];
  function ask(fairnessKey: string, kind: TaskKind, mib: number, signal = never): void {
    memoryPool.reserve({ kind, bytes: mib * MIB }, fairnessKey, signal).then(
      (reservation) =>
        started.push({ name: `${fairnessKey} ${Math.round(reservation.bytes / MIB)}`, reservation }),
      (error: unknown) => errors.push(error),
    );
  }
  /** Returns the fairness keys and MiB of all tasks that have started. */
  async function after(ms = 0): Promise<string[]> {
    await clock.advance(ms);
    memoryPool.update();
    await clock.advance(0);
    return started.map(({ name }) => name);
  }
  return {
    memoryPool,
    errors,
    ask,
    after,
    end: (index: number) => started[index]!.reservation[Symbol.dispose](),
  };
}

it("makes a task wait until there is room for it", async () => {
  const { ask, after, end } = memoryPoolOf();
  for (const fairnessKey of ["a", "b", "c"]) ask(fairnessKey, "read", 200);
  expect(await after(60_000)).toEqual(["a 200", "b 200"]);
  end(0);
  expect(await after()).toEqual(["a 200", "b 200", "c 200"]);
});

it("rejects what can never fit at once, with the numbers and without advice to retry", async () => {
  const { ask, after, errors } = memoryPoolOf();
  ask("a", "merge", 3000);
  await after();
  expect(errors).toEqual([expect.any(InvalidArgumentError)]);
  expect(String(errors[0])).toContain(`predicted_bytes=${3000 * MIB} available_bytes=${700 * MIB}`);
  expect([String(errors[0]).includes("retry"), isRetryable(errors[0])]).toEqual([false, false]);
});

it("lets a large task try with less, leaves room for others, and asks the cache to give way", async () => {
  const { memoryPool, ask, after } = memoryPoolOf();
  const capacities: number[] = [];
  memoryPool.onCacheCapacity = (bytes) => capacities.push(Math.round(bytes / MIB));
  ask("a", "read", 900);
  ask("a", "read", 900);
  ask("a", "read", 5);
  ask("b", "compaction", 80);
  expect(capacities).toEqual([267, 267, 262, 182]);
  expect(await after()).toEqual(["a 333", "a 5", "b 80"]);
});

it("serves another fairness key before the backlog of the first", async () => {
  const { ask, after, end } = memoryPoolOf();
  for (const fairnessKey of ["a", "a", "a", "b"]) ask(fairnessKey, "read", 300);
  await after(100);
  end(0);
  expect(await after()).toEqual(["a 300", "b 300"]);
});

it("does not let a busy work class take what a starved one is waiting for", async () => {
  const { ask, after, end } = memoryPoolOf();
  for (let i = 0; i < 9; i++) ask("a", "read", 100);
  ask("b", "upload", 600);
  await after();
  for (const index of [0, 1]) end(index);
  expect((await after()).slice(5)).toEqual(["b 200"]);
});

it("lets those behind a task go on when its caller leaves", async () => {
  const { ask, after } = memoryPoolOf();
  const abort = new AbortController();
  ask("a", "read", 300);
  ask("a", "read", 300, abort.signal);
  ask("a", "read", 50);
  expect(await after()).toEqual(["a 300"]);
  abort.abort(new CanceledError("left"));
  expect(await after()).toEqual(["a 300", "a 50"]);
});

it("lets a task that fits the share of its work class pass one that has to wait", async () => {
  const { ask, after } = memoryPoolOf();
  ask("a", "read", 1400);
  ask("b", "compaction", 900);
  ask("c", "compaction", 50);
  expect(await after()).toEqual(["a 467", "c 50"]);
});

it("rejects a query if the base leaves no room, but still starts compaction", async () => {
  const { ask, after, errors } = memoryPoolOf(810);
  ask("a", "read", 90);
  ask("b", "compaction", 90);
  expect([await after(COLLECTION_WAIT_MS - 1), errors]).toEqual([[], []]);
  expect([await after(1), errors]).toEqual([[], [expect.any(MemoryLimitError)]]);
  expect(await after(BACKGROUND_WAIT_MS)).toEqual(["b 90"]);
});
