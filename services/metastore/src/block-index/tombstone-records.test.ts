import { SEGMENT } from "@hearth/block";
import { describe, expect, it } from "@jest/globals";
import { seededRandom } from "@hearth/runtime";
import { hashOf, type Tombstone, TombstoneRecords, tombstonesIn, waitingIn } from "./tombstone-records.ts";
import { START_MS, ulidAt } from "../../test/support/blocks.ts";

const random = seededRandom(1);
const below = (count: number): number => Math.floor(random.next() * count);

/** Two IDs with the same hash. */
const TWINS = ["01KDVDNA00000000VM1WGYP2KD", "01KDVDNA00000000TB1JXK9A9A"] as const;

function tombstone(id: string, fields: Partial<Tombstone> = {}): Tombstone {
  const place = { id, tenant: "", shard: 1, kind: SEGMENT, sizeBytes: below(100) };
  return {
    ...place,
    sinceMs: 0,
    removedMs: undefined,
    isAssigned: false,
    cause: "replaced",
    replacements: [],
    ...fields,
  };
}

describe("the records of tombstones", () => {
  it("behave like a map of tombstones, even for IDs with the same hash", () => {
    expect(hashOf(TWINS[0])).toBe(hashOf(TWINS[1]));
    const ids = [...TWINS, ...Array.from({ length: 6 }, () => ulidAt(START_MS, random))];
    const records = new TombstoneRecords();
    const model = new Map<string, Tombstone>();
    for (let step = 0; step < 500; step++) {
      const id = ids[below(ids.length)]!;
      const known = model.get(id);
      if (!known) {
        model.set(
          id,
          tombstone(id, {
            shard: below(2),
            sinceMs: step >> 3,
            cause: below(9) === 0 ? "orphan" : "replaced",
            replacements: below(9) === 0 ? [...TWINS] : [],
          }),
        );
        records.add(model.get(id)!);
      } else if (below(2) === 0) {
        model.set(id, { ...known, isAssigned: !known.isAssigned });
        records.setAssigned(id, !known.isAssigned);
      } else {
        model.delete(id);
        records.delete(id);
      }
      const all = [...model.values()];
      expect([...tombstonesIn(records.all())]).toEqual(all);
      expect(ids.map((one) => records.get(one))).toEqual(ids.map((one) => model.get(one)));
      expect([...records.all()].flatMap(waitingIn)).toEqual(
        all.flatMap((one) => (one.isAssigned ? [] : [one.id])),
      );
    }
  });

  it("hold the sources of a job together, up to a limit", () => {
    const records = new TombstoneRecords();
    const all = Array.from({ length: 600 }, () => tombstone(ulidAt(START_MS, random)));
    for (const one of all) records.add(one);
    expect(Array.from(records.all(), ({ storedCount }) => storedCount)).toEqual([512, 88]);
    expect(all.map(({ id }) => records.get(id))).toEqual(all);
  });
});
