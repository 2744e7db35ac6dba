import { describe, expect, it } from "@jest/globals";
import { blockMetaToWire, type BlockMeta, SEGMENT } from "@hearth/block";
import type { BlockMeta as WireBlockMeta } from "@hearth/proto/hearth/block/v1";
import fc from "fast-check";
import { BlockReceiver, BlockSender } from "./block-exchange.ts";

function block(id: number, offsets: readonly number[]): BlockMeta {
  return {
    formatVersion: 6,
    id: `block-${id}`,
    tenant: "",
    shard: 1,
    kind: SEGMENT,
    minTimeMs: 0,
    maxTimeMs: 1,
    createdBy: "test",
    sizeBytes: 100,
    datasets: offsets.map((offset) => ({
      tenant: "acme",
      service: `service-${offset}`,
      minTimeMs: 0,
      maxTimeMs: 1,
      offset,
      sizeBytes: 1,
      sections: [],
      labelSets: [],
      seriesCount: 1,
      rowCount: 1,
      sampleCount: 1,
      stacktraceCount: 1,
      symbolBytes: 100,
    })),
  };
}

const anyQuery = fc
  .uniqueArray(fc.nat(5))
  .chain((ids) =>
    fc.tuple(
      ...ids.map((id) => fc.uniqueArray(fc.nat(4), { minLength: 1 }).map((offsets) => block(id, offsets))),
    ),
  );

describe("BlockSender and BlockReceiver", () => {
  it("transfer any blocks, whatever the thread knows and however often it forgets", () => {
    fc.assert(
      fc.property(fc.array(anyQuery), fc.nat(20_000), (queries, limit) => {
        const sender = new BlockSender();
        const receiver = new BlockReceiver();
        for (const blocks of queries) {
          sender.sweep();
          expect(receiver.unpack(sender.pack(blocks.map(blockMetaToWire), limit))).toEqual(blocks);
        }
      }),
    );
  });

  it("report unreadable metadata each time, without affecting other blocks", () => {
    const sender = new BlockSender();
    const receiver = new BlockReceiver();
    const broken = { ...blockMetaToWire(block(1, [1])), createdBy: 99 };
    const sound = blockMetaToWire(block(2, [1]));
    for (const blocks of [[broken], [broken], [broken, sound]]) {
      const packed = sender.pack(blocks, Infinity);
      expect(() => receiver.unpack(packed)).toThrow(/unknown string/);
    }
    expect(receiver.unpack(sender.pack([sound], Infinity))).toEqual([block(2, [1])]);
  });

  it.each([
    { name: "as the same message", again: (wire: WireBlockMeta) => wire },
    { name: "as an equal message", again: (wire: WireBlockMeta) => structuredClone(wire) },
  ])("send metadata once, even if a block is sent again $name", ({ again }) => {
    const sender = new BlockSender();
    const wire = blockMetaToWire(block(1, [1, 2]));
    const first = sender.pack([wire], Infinity);
    const second = sender.pack([again(wire)], Infinity);
    expect([first.unknown, second.unknown]).toEqual([[wire], []]);
    expect(second.numbers).toEqual(first.numbers);
  });

  it("send metadata again if it never arrived", () => {
    const sender = new BlockSender();
    const wire = blockMetaToWire(block(1, [1]));
    sender.rollBack(sender.pack([wire], Infinity));
    expect(new BlockReceiver().unpack(sender.pack([wire], Infinity))).toEqual([block(1, [1])]);
  });

  it("forget a segment that no query uses anymore, and keep the others", () => {
    const sender = new BlockSender();
    const [gone, used] = [blockMetaToWire(block(1, [1])), blockMetaToWire(block(2, [1]))];
    const first = sender.pack([gone, used], Infinity);
    const later = Array.from({ length: 5 }, () => {
      sender.sweep();
      return sender.pack([used], Infinity);
    });
    expect(later.flatMap(({ forgotten }) => forgotten)).toEqual([first.numbers[0]]);
    expect(later.at(-1)?.knownBytes).toBe(first.knownBytes / 2);
  });
});
