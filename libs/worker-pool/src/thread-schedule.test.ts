import { describe, expect, it } from "@jest/globals";

import { BACKLOG_MS, RESERVE_MS, ThreadSchedule, type ScheduledTask } from "./thread-schedule.ts";

interface Task extends ScheduledTask {
  readonly name: string;
}

/**
 * Creates a task from a short name. In a name such as `a1`, the letter identifies the fairness key,
 * and an uppercase letter (`A1`) makes the task urgent. The tasks named `urgent` and `shared` have
 * no fairness key.
 */
function task(name: string): Task {
  const fairnessKey = /^[a-z]\d/i.test(name) ? name[0]! : "";
  return { name, fairnessKey, isUrgent: name === "urgent" || /^[A-Z]/.test(name) };
}

function scheduleOf(maxThreads: number, names: readonly string[]): ThreadSchedule<Task> {
  const schedule = new ThreadSchedule<Task>(maxThreads);
  for (const name of names) schedule.add(task(name));
  return schedule;
}

describe("ThreadSchedule", () => {
  it.each([
    { rule: "in the order of arrival", waiting: ["a1", "a2", "a3"], order: ["a1", "a2", "a3"] },
    {
      rule: "fairness keys in turn",
      waiting: ["a1", "a2", "a3", "b1", "b2"],
      order: ["a1", "b1", "a2", "b2", "a3"],
    },
    { rule: "urgent tasks first", waiting: ["a1", "b1", "urgent"], order: ["urgent", "a1", "b1"] },
    {
      rule: "urgent tasks by fairness key in turn",
      waiting: ["A1", "A2", "A3", "B1", "a1"],
      order: ["A1", "B1", "A2", "A3", "a1"],
    },
  ])("starts tasks $rule", ({ waiting, order }) => {
    const schedule = scheduleOf(1, waiting);
    const started = waiting.map(() => {
      const next = schedule.start(0)!;
      schedule.end(next, 0);
      return next.name;
    });
    expect(started).toEqual(order);
    expect(schedule.isWaiting).toBe(false);
  });

  it.each([
    { rule: "for the task of another fairness key", running: "a1", waiting: ["a2", "b1"], spare: "b1" },
    {
      rule: "first for urgent work without a fairness key",
      running: "a1",
      waiting: ["b1", "urgent"],
      spare: "urgent",
    },
    {
      rule: "for the urgent task of another fairness key",
      running: "A1",
      waiting: ["A2", "B1"],
      spare: "B1",
    },
    { rule: "not for a fairness key with a running task", running: "a1", waiting: ["a2"], spare: undefined },
    {
      rule: "for a fairness key while work without a fairness key is running",
      running: "shared",
      waiting: ["b1"],
      spare: "b1",
    },
    {
      rule: "not for more work without a fairness key",
      running: "shared",
      waiting: ["urgent"],
      spare: undefined,
    },
  ])("uses the spare thread after a long wait: $rule", ({ running, waiting, spare }) => {
    const schedule = scheduleOf(1, [running]);
    schedule.start(0);
    for (const name of waiting) schedule.add(task(name));
    expect(schedule.start(BACKLOG_MS - 1)).toBeUndefined();
    expect(schedule.start(BACKLOG_MS)?.name).toBe(spare);
    expect(schedule.start(2 * BACKLOG_MS)).toBeUndefined();
  });

  it("uses the reserve thread from a backlog on, until there has been none for a while", () => {
    const schedule = new ThreadSchedule<Task>(2, { reservesLastThread: true });
    /** Adds two tasks, and returns how many run at once after `waitMs`. Then it finishes both. */
    function concurrencyAt(nowMs: number, waitMs = 0): number {
      schedule.add(task("a1"));
      schedule.add(task("a2"));
      const running = [schedule.start(nowMs), schedule.start(nowMs + waitMs)].filter((each) => !!each);
      for (const each of running) schedule.end(each, nowMs + waitMs);
      if (schedule.isWaiting) schedule.end(schedule.start(nowMs + waitMs)!, nowMs + waitMs);
      return running.length;
    }
    expect(concurrencyAt(0, BACKLOG_MS - 1)).toBe(1);
    expect(concurrencyAt(BACKLOG_MS, BACKLOG_MS - 1)).toBe(1);
    expect(concurrencyAt(1000, BACKLOG_MS)).toBe(2);
    expect(concurrencyAt(1000 + RESERVE_MS)).toBe(2);
    expect(concurrencyAt(1000 + RESERVE_MS + BACKLOG_MS)).toBe(1);
  });

  it("removes a dropped task, while its fairness key keeps the turn", () => {
    const [dropped, ...others] = ["a1", "b1", "a2", "C1"].map(task) as [Task, ...Task[]];
    const schedule = new ThreadSchedule<Task>(4);
    for (const waiting of [dropped, ...others]) schedule.add(waiting);
    expect([schedule.drop(dropped), schedule.drop(dropped)]).toEqual([true, false]);
    expect(others.map(() => schedule.start(0)?.name)).toEqual(["C1", "a2", "b1"]);
    expect(schedule.drop(others[0]!)).toBe(false);
    expect(schedule.isWaiting).toBe(false);
  });

  it("returns the waiting tasks when it is cleared", () => {
    const schedule = scheduleOf(1, ["a1", "b1", "urgent"]);
    expect(schedule.clear().map(({ name }) => name)).toEqual(["urgent", "a1", "b1"]);
    expect(schedule.isWaiting).toBe(false);
  });
});

it("gives fairness keys equal time, however long their tasks take", () => {
  const schedule = scheduleOf(1, ["a1", "a2", "a3", "b1", "b2", "b3", "b4", "b5"]);
  const order: string[] = [];
  for (let nowMs = 0, next = schedule.start(0); next; next = schedule.start(nowMs)) {
    order.push(next.name);
    nowMs += next.fairnessKey === "a" ? 35 : 10;
    schedule.end(next, nowMs);
  }
  expect(order).toEqual(["a1", "b1", "b2", "b3", "b4", "a2", "b5", "a3"]);
});
