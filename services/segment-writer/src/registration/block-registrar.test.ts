import { describe, expect, it } from "@jest/globals";
import { DeadlineExceededError, InvalidArgumentError, UnavailableError } from "@hearth/errors";

import { blockIdsOf, type IndexFault, packedMetaOf } from "../../test/support/fakes.ts";
import { settled } from "@hearth/testing";
import { makeHarness } from "../../test/support/writer-harness.ts";
import { BlockRejectedError } from "./block-registrar.ts";

function block(id: string, sizeBytes = 0): [id: string, packedMeta: Uint8Array] {
  return [id, packedMetaOf(id, sizeBytes)];
}

function harness(faults: readonly IndexFault[]) {
  const made = makeHarness({ indexFault: (call) => faults[call] ?? {} });
  const groups = (): string[][] => made.index.calls.map(blockIdsOf);
  return { ...made, groups };
}

describe("BlockRegistrar", () => {
  it("registers a single block immediately", async () => {
    const { registrar, groups } = harness([]);
    await registrar.register(...block("a"));
    expect(groups()).toEqual([["a"]]);
  });

  it("starts with the block format that all versions read, and then follows the metastore", async () => {
    const responses = [0, 7, 0, 6];
    const { registrar } = harness(responses.map((blockFormat) => ({ blockFormat })));
    const formats = [registrar.blockFormat];
    for (const call of responses.keys()) {
      await registrar.register(...block(`block-${call}`));
      formats.push(registrar.blockFormat);
    }
    expect(formats).toEqual([6, 6, 7, 7, 6]);
  });

  it("combines blocks that arrive together or during a proposal", async () => {
    const { registrar, clock, groups } = harness([{ delayMs: 30 }]);
    const first = ["a", "b", "c"].map((id) => registrar.register(...block(id)));
    await clock.advance(10);
    const second = ["d", "e"].map((id) => registrar.register(...block(id)));
    await clock.advance(20);
    await Promise.all([...first, ...second]);
    expect(groups()).toEqual([
      ["a", "b", "c"],
      ["d", "e"],
    ]);
  });

  it("splits groups that are too large for one log entry", async () => {
    const { registrar, groups } = harness([]);
    const sizes = [600_000, 500_000, 400_000, 5_000_000, 1];
    await Promise.all(sizes.map((size, index) => registrar.register(...block(String(index), size))));
    expect(groups()).toEqual([["0"], ["1", "2"], ["3"], ["4"]]);
  });

  it("retries until the metastore is available", async () => {
    const error = new UnavailableError("no leader");
    const { registrar, clock, index } = harness([{ error }, { replyIsLost: error }, {}]);
    const registered = registrar.register(...block("a"));
    await clock.advance(1000);
    await registered;
    expect(index.calls.map(blockIdsOf)).toEqual([["a"], ["a"], ["a"]]);
  });

  it("does not retry permanent errors", async () => {
    const error = new InvalidArgumentError("bad block");
    const { registrar, index } = harness([{ error }]);
    await expect(registrar.register(...block("a"))).rejects.toBe(error);
    expect(index.calls).toHaveLength(1);
  });

  it("reports a rejection only to the caller of the rejected block", async () => {
    const { registrar } = harness([{ rejection: "unknown format" }]);
    const results = await Promise.allSettled(["a", "b"].map((id) => registrar.register(...block(id))));
    expect(results).toMatchObject([{ status: "rejected" }, { status: "fulfilled" }]);
    expect(results[0]).toMatchObject({ reason: expect.any(BlockRejectedError) });
  });

  it("applies the time limit to each block, including those that wait for the next proposal", async () => {
    const { registrar, clock, groups } = harness([{ delayMs: Infinity }]);
    const results: string[] = [];
    const register = (id: string): void => {
      registrar.register(...block(id)).catch((error: unknown) => {
        results.push(`${clock.monotonicMs()} ${id} ${error instanceof DeadlineExceededError}`);
      });
    };
    register("a");
    await clock.advance(1500);
    register("b");
    await clock.advance(499);
    expect(results).toEqual([]);
    await clock.advance(1);
    expect(results).toEqual(["2000 a true"]);
    await settled();
    expect(groups()).toEqual([["a"], ["b"]]);
  });
});
