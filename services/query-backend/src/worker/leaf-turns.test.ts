import { describe, expect, it } from "@jest/globals";
import { CanceledError } from "@hearth/errors";
import { nextRound } from "@hearth/runtime";
import { LeafTurns } from "./leaf-turns.ts";

const never = new AbortController().signal;

/**
 * Runs one leaf for each letter in `names` and records how their work is interleaved. The letter
 * identifies the tenant, ignoring case, so "aA" means two leaves from the same tenant.
 *
 * @param options.parts - the number of work steps in each leaf.
 * @param options.partMs - how long each step takes.
 * @returns a string with one letter per step, in execution order.
 */
async function orderOf(names: string, { parts, partMs }: { parts: number; partMs: number }): Promise<string> {
  let nowMs = 0;
  let order = "";
  const turns = new LeafTurns({ monotonicMs: () => nowMs });
  const leaf = (name: string): Promise<void> =>
    turns.run(
      name.toLowerCase(),
      async ({ pass }) => {
        for (let part = 0; part < parts; part++) {
          order += name;
          nowMs += partMs;
          await pass();
        }
      },
      never,
    );
  await Promise.all(Array.from(names, leaf));
  return order;
}

describe("LeafTurns", () => {
  it.each([
    {
      rule: "tenants take turns, however many leaves one of them has",
      names: "aaab",
      partMs: 100,
      order: "aaabababaaaa",
    },
    { rule: "leaves of one tenant run concurrently", names: "aA", partMs: 100, order: "aAaAaA" },
    { rule: "short leaves are not interrupted", names: "aab", partMs: 10, order: "aaaaaabbb" },
  ])("runs leaves of one tenant at a time: $rule", async ({ names, partMs, order }) => {
    expect(await orderOf(names, { parts: 3, partMs })).toBe(order);
  });

  it("notices a tenant whose message arrives during another tenant's tasks", async () => {
    const turns = new LeafTurns({ monotonicMs: () => 0 });
    const leaves: Promise<unknown>[] = [];
    let order = "";
    const task = async (): Promise<void> => {
      if (order === "")
        leaves.push(nextRound().then(() => turns.run("b", async () => (order += "b"), never)));
      order += "a";
    };
    await Promise.all(Array.from({ length: 4 }, () => turns.runTask("a", task, never)));
    await Promise.all(leaves);
    expect(order).toBe("abaaa");
  });

  it("makes a tenant that overruns its turn wait until the others have had as much time", async () => {
    let nowMs = 0;
    let order = "";
    const turns = new LeafTurns({ monotonicMs: () => nowMs });
    const leaf = (owner: string, parts: number, partMs: number): Promise<void> =>
      turns.run(
        owner,
        async ({ pass }) => {
          for (let part = 0; part < parts; part++) {
            await pass();
            order += owner;
            nowMs += partMs;
          }
        },
        never,
      );
    await Promise.all([leaf("a", 2, 450), leaf("b", 8, 100)]);
    expect(order).toBe("abbbbbabbb");
  });

  it("lets another tenant start only after everything that a leaf has started is done", async () => {
    let nowMs = 0;
    const events: string[] = [];
    const turns = new LeafTurns({ monotonicMs: () => nowMs });
    const rest = async (): Promise<unknown> => events.push("at rest");
    const first = turns.run("a", ({ pass }) => ((nowMs = 100), pass(rest)), never);
    const second = turns.run("b", async () => events.push("next"), never);
    await Promise.all([first, second]);
    expect(events).toEqual(["at rest", "next"]);
  });

  it("never starts a leaf that is canceled while it waits, and continues with the next", async () => {
    const turns = new LeafTurns({ monotonicMs: () => 0 });
    const caller = new AbortController();
    const running = Promise.withResolvers<string>();
    const began: string[] = [];
    const begin = async (name: string): Promise<unknown> => began.push(name);
    const first = turns.run("a", () => running.promise, never);
    const abandoned = turns.run("b", () => begin("abandoned"), caller.signal);
    const next = turns.run("b", () => begin("next"), never);
    caller.abort(new CanceledError("gone"));
    await expect(abandoned).rejects.toThrow("gone");
    running.resolve("done");
    await Promise.all([first, next]);
    expect(began).toEqual(["next"]);
  });
});

it("runs no leaf of the same tenant while a task loads its code", async () => {
  const turns = new LeafTurns({ monotonicMs: () => 0 });
  const { signal } = new AbortController();
  const events: string[] = [];
  const note = (event: string) => async () => void events.push(event);
  const [loading, loaded] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const task = turns.runTask("red", note("task"), signal, async () => {
    loading.resolve();
    await loaded.promise;
    events.push("load");
  });
  await loading.promise;
  const leaf = turns.run("red", note("leaf"), signal);
  loaded.resolve();
  await Promise.all([task, leaf]);
  expect(events).toEqual(["load", "leaf", "task"]);
});
