import { describe, expect, it } from "@jest/globals";
import { type BlockMeta, packBlockMeta, kindOfLevel } from "@hearth/block";
import { UnavailableError } from "@hearth/errors";
import { ObjectNotFoundError } from "@hearth/object-store";
import { seededRandom, systemClock } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { MetricRegistry } from "@hearth/telemetry";
import { BlockRegistry, mustBeLookedUp, OBJECT_GONE } from "./block-registry.ts";
import { metastoreMetrics } from "../../metrics/metrics.ts";
import { STATE_VERSION } from "../../state/command-codec.ts";
import { MetastoreState } from "../../state/metastore-state.ts";
import { block, START_MS, ulidAt, encodeAddBlocks } from "../../../test/support/blocks.ts";

const random = seededRandom(1);
const segment = block(ulidAt(START_MS, random));
const newer = block(ulidAt(START_MS + 1, random));

function stateAt(logMs: number, forgotten?: BlockMeta): MetastoreState {
  const state = new MetastoreState();
  state.apply(encodeAddBlocks([], { version: STATE_VERSION, stampNanos: BigInt(logMs) * 1_000_000n }));
  if (forgotten) state.compaction.tombstones.watermarks.raise(forgotten);
  return state;
}

describe("mustBeLookedUp", () => {
  it.each<{
    name: string;
    wallMs?: number;
    logMs?: number;
    forgotten?: BlockMeta;
    isRestored?: boolean;
    want: boolean;
  }>([
    { name: "a young block", wallMs: START_MS + HOUR_MS, want: false },
    { name: "an old block", wallMs: START_MS + HOUR_MS + 1, logMs: START_MS + HOUR_MS, want: true },
    { name: "the log time does not count", logMs: START_MS + 2 * HOUR_MS, want: false },
    { name: "nothing was logged for hours", wallMs: START_MS + 2 * HOUR_MS, want: true },
    {
      name: "a block of a writer whose clock is ahead",
      wallMs: START_MS - 9 * HOUR_MS,
      logMs: 0,
      want: true,
    },
    {
      name: "an old block that was just read",
      wallMs: START_MS + 2 * HOUR_MS,
      isRestored: true,
      want: false,
    },
    { name: "a block at its watermark", forgotten: segment, want: true },
    {
      name: "a block below its watermark that was just read",
      forgotten: newer,
      isRestored: true,
      want: true,
    },
    { name: "a block above its watermark", forgotten: block(ulidAt(START_MS - 1, random)), want: false },
    { name: "a watermark of another shard", forgotten: { ...newer, shard: 2 }, want: false },
    { name: "a watermark of another level", forgotten: { ...newer, kind: kindOfLevel(1) }, want: false },
  ])("$name", ({ wallMs = START_MS, logMs = START_MS, forgotten, isRestored = false, want }) => {
    expect(mustBeLookedUp(segment, stateAt(logMs, forgotten), { wallMs, isRestored })).toBe(want);
  });
});

describe("a block below its watermark", () => {
  /** `raced` means that the object is found, but a tombstone is forgotten right afterwards. */
  type Lookup = "found" | "raced" | "gone";

  async function register(lookups: Lookup[]) {
    const state = stateAt(START_MS, newer);
    const registry = new BlockRegistry({
      state: () => state,
      clock: { ...systemClock, nowMs: () => START_MS },
      metrics: metastoreMetrics(new MetricRegistry()),
      proposer: {
        propose: async (encode) => state.apply(encode({ version: STATE_VERSION, stampNanos: 1n })) as never,
      },
      objectStore: {
        async head(key) {
          const lookup = lookups.shift() ?? "raced";
          if (lookup === "gone") throw new ObjectNotFoundError(key);
          if (lookup === "raced") state.compaction.tombstones.watermarks.raise(segment);
          return undefined as never;
        },
      },
    });
    const request = { packedBlocks: [packBlockMeta(segment)] };
    const rejections = await registry.register(request, new AbortController().signal);
    return { reasons: rejections.map(({ reason }) => reason), isRegistered: state.index.has(segment.id) };
  }

  it.each<[string, Lookup[], string[]]>([
    ["is registered if its object exists", ["found"], []],
    ["is rejected if its object is gone", ["gone"], [OBJECT_GONE.reason]],
    ["is rejected if its object is removed after the lookup", ["raced", "gone"], [OBJECT_GONE.reason]],
    ["is registered if another object is removed after the lookup", ["raced", "found"], []],
  ])("%s", async (_, lookups, reasons) => {
    expect(await register(lookups)).toEqual({ reasons, isRegistered: reasons.length === 0 });
  });

  it("must be retried by the caller if an object is removed after each lookup", async () => {
    await expect(register([])).rejects.toThrow(UnavailableError);
  });
});
