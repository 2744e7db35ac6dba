import { expect, it } from "@jest/globals";
import { mayHaveReplaced } from "./replacement.ts";
import { kindOfLevel, SEGMENT } from "./block-kind.ts";

const idAt = (ms: number): string => `01KDVDNA0${ms}0000000000000000`;
const place = { id: idAt(5), tenant: "acme", shard: 1, kind: kindOfLevel(2) };

it.each([
  { name: "a merge of the same time", block: { kind: kindOfLevel(3) }, want: true },
  { name: "a later block, several levels up", block: { kind: kindOfLevel(6), id: idAt(6) }, want: true },
  { name: "an earlier block", block: { kind: kindOfLevel(3), id: idAt(4) }, want: false },
  { name: "a rewrite", block: { id: idAt(5).replace(/0$/u, "1") }, want: true },
  { name: "a later block of the same level", block: { id: idAt(6) }, want: false },
  { name: "a lower level", block: { kind: kindOfLevel(1) }, want: false },
  { name: "another shard", block: { kind: kindOfLevel(3), shard: 2 }, want: false },
  { name: "another tenant", block: { kind: kindOfLevel(3), tenant: "other" }, want: false },
  { name: "any tenant, for a segment", block: {}, source: { kind: SEGMENT, tenant: "" }, want: true },
])("the profiles of a source may be in $name: $want", ({ block, source = {}, want }) => {
  expect(mayHaveReplaced({ ...place, ...block }, { ...place, ...source })).toBe(want);
});
