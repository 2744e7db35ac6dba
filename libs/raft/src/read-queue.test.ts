import { describe, expect, it } from "@jest/globals";

import { ReadQueue } from "./read-queue.ts";

const read = (readId: number): { node: string; bootId: number; readId: number } => ({
  node: "a",
  bootId: 1,
  readId,
});

describe("reads waiting at a leader", () => {
  it("are confirmed by their round, in order, each with its own index", () => {
    const queue = new ReadQueue();
    queue.add(read(1), 5);
    queue.add(read(2), 5);
    queue.add(read(3), 8);
    expect(queue.confirm(2)).toMatchObject([
      { origin: read(1), index: 5 },
      { origin: read(2), index: 5 },
    ]);
    expect(queue.confirm(2)).toEqual([]);
    expect(queue.confirm(9)).toMatchObject([{ origin: read(3), index: 8 }]);
    expect(queue.length).toBe(0);
  });

  it("wait until an entry of the term is committed, and then use its index", () => {
    const queue = new ReadQueue();
    queue.postpone(read(1));
    queue.postpone(read(2));
    expect([queue.length, queue.roundId, queue.takeRound()]).toEqual([2, 0, false]);
    queue.resumePostponed(7);
    expect(queue.takeRound()).toBe(true);
    expect(queue.confirm(queue.roundId)).toMatchObject([{ index: 7 }, { index: 7 }]);
  });

  it("are confirmed in one round at a time, which covers all waiting reads", () => {
    const queue = new ReadQueue();
    queue.add(read(1), 5);
    expect([queue.takeRound(), queue.takeRound()]).toEqual([true, false]);
    queue.add(read(2), 5);
    queue.add(read(3), 5);
    // The first round is still in progress.
    expect(queue.takeRound()).toBe(false);
    queue.confirm(1);
    expect([queue.takeRound(), queue.roundId]).toEqual([true, 3]);
  });

  it("need no separate round if heartbeats were just sent", () => {
    const queue = new ReadQueue();
    queue.add(read(1), 5);
    queue.noteSent();
    expect(queue.takeRound()).toBe(false);
  });

  it("are returned when leadership is lost, and rounds start over", () => {
    const queue = new ReadQueue();
    queue.postpone(read(1));
    queue.add(read(2), 5);
    queue.takeRound();
    expect(queue.clear()).toEqual([read(1), read(2)]);
    expect([queue.length, queue.roundId, queue.confirm(99)]).toEqual([0, 0, []]);
    queue.add(read(3), 6);
    expect(queue.takeRound()).toBe(true);
  });
});
