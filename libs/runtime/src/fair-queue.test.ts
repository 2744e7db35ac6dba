import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { FairQueue } from "./fair-queue.ts";

interface Task {
  readonly fairnessKey: string;
  readonly number: number;
}

function queueOf(fairnessKeys: readonly string[]): { queue: FairQueue<Task>; tasks: Task[] } {
  const queue = new FairQueue<Task>();
  const tasks = fairnessKeys.map((fairnessKey, number) => ({ fairnessKey, number }));
  for (const task of tasks) queue.add(task);
  return { queue, tasks };
}

describe("FairQueue", () => {
  it("serves the first task of every fairness key before the second task of any, and so on", () => {
    fc.assert(
      fc.property(fc.array(fc.constantFrom("a", "b", "c")), (fairnessKeys) => {
        const { queue, tasks } = queueOf(fairnessKeys);
        const byFairnessKey = [...Map.groupBy(tasks, ({ fairnessKey }) => fairnessKey).values()];
        const rounds = tasks.flatMap((_, round) => byFairnessKey.flatMap((own) => own[round] ?? []));
        expect(tasks.map(() => queue.take())).toEqual(rounds);
        expect(queue.isEmpty).toBe(true);
      }),
    );
  });

  it("keeps the place of a fairness key that was skipped", () => {
    const { queue, tasks } = queueOf(["a", "b", "c"]);
    expect([
      queue.takeIf(({ fairnessKey }) => fairnessKey !== "a"),
      queue.take(),
      queue.takeIf(({ fairnessKey }) => fairnessKey !== "c"),
    ]).toEqual([tasks[1], tasks[0], undefined]);
  });

  it("drops a task only while it waits", () => {
    const { queue, tasks } = queueOf(["a"]);
    expect([queue.drop(tasks[0]!), queue.drop(tasks[0]!), queue.isEmpty]).toEqual([true, false, true]);
  });
});
