import { describe, expect, it } from "@jest/globals";
import { create } from "@bufbuild/protobuf";
import { type BlockMeta, DAILY, kindOfLevel, targetKindOfLevel } from "@hearth/block";
import { JobCompactedSchema } from "@hearth/proto/hearth/metastore/v1";
import { seededRandom } from "@hearth/runtime";
import { block, dataset, START_MS, ulidAt } from "../../test/support/blocks.ts";
import { mergedBlocks } from "../../test/support/merged-blocks.ts";
import { outputsRejection } from "./check-outputs.ts";

const random = seededRandom(1);
const idAt = (second: number): string => ulidAt(START_MS + second * 1_000, random);
const acme = dataset({ rowCount: 3 });
const umbrella = dataset({ tenant: "umbrella", rowCount: 5 });
const sources = [block(idAt(0), { datasets: [acme, umbrella] }), block(idAt(1), { datasets: [acme] })];
const merged = mergedBlocks(sources, random);
const [ofAcme, ofUmbrella] = merged as [BlockMeta, BlockMeta];

const NONE_DELETED: ReadonlyMap<string, number> = new Map();
const plain = {
  job: { isRewrite: false, deletionsUpTo: 0 },
  deletingTenants: new Set<string>(),
};

function reportOf(dropped: { duplicateRows: number; deletedRows: typeof NONE_DELETED; summedRows: number }) {
  return create(JobCompactedSchema, {
    duplicateRows: BigInt(dropped.duplicateRows),
    deletedRows: Array.from(dropped.deletedRows, ([tenant, rows]) => ({ tenant, rows: BigInt(rows) })),
    summedRows: BigInt(dropped.summedRows),
  });
}

function rejection(outputs: readonly BlockMeta[], duplicateRows = 0): string | undefined {
  return outputsRejection(
    sources,
    outputs,
    reportOf({ duplicateRows, deletedRows: NONE_DELETED, summedRows: 0 }),
    plain,
  );
}

describe("the outputs of a job", () => {
  it("replace its sources if they hold all rows", () => {
    expect(rejection(merged)).toBeUndefined();
  });

  it("may lack duplicate rows", () => {
    const fewer = { ...ofAcme, datasets: [{ ...ofAcme.datasets[0]!, rowCount: 4 }] };
    expect(rejection([fewer, ofUmbrella], 2)).toBeUndefined();
  });

  it.each<[string, readonly BlockMeta[], number, RegExp]>([
    ["nothing", [], 0, /no output for the tenant acme/u],
    ["a missing tenant", [ofAcme], 0, /no output for the tenant umbrella/u],
    ["two outputs for one tenant", [ofAcme, ofAcme, ofUmbrella], 0, /more than one output/u],
    ["missing rows", [{ ...ofAcme, datasets: [acme] }, ofUmbrella], 0, /before=11 after=8 duplicate=0/u],
    [
      "more rows than the sources",
      [{ ...ofAcme, datasets: [acme, acme, acme] }, ofUmbrella],
      0,
      /has more rows/u,
    ],
    ["more duplicate rows than are missing", merged, 1, /rows are missing/u],
    ["another level", [{ ...ofAcme, kind: kindOfLevel(2) }, ofUmbrella], 0, /has the level 2/u],
    ["another shard", [{ ...ofAcme, shard: 9 }, ofUmbrella], 0, /is of the shard 9/u],
    [
      "times before those of the sources",
      [{ ...ofAcme, minTimeMs: 1 }, ofUmbrella],
      0,
      /times that no source has/u,
    ],
    [
      "times after those of the sources",
      [{ ...ofAcme, maxTimeMs: 2 ** 50 }, ofUmbrella],
      0,
      /times that no source has/u,
    ],
    ["the id of a source", [{ ...ofAcme, id: sources[0]!.id }, ofUmbrella], 0, /is a source/u],
  ])("are rejected: %s", (_, outputs, duplicateRows, reason) => {
    expect(rejection(outputs, duplicateRows)).toMatch(reason);
  });

  it("are rejected: a tenant that is not in the sources", () => {
    const foreign = { ...ofAcme, id: idAt(9), tenant: "globex", datasets: [dataset({ tenant: "globex" })] };
    expect(rejection([...merged, foreign])).toMatch(/no source has/u);
  });
});

describe("the outputs of a job that applies deletions", () => {
  const terms = {
    job: { isRewrite: false, deletionsUpTo: 7 },
    deletingTenants: new Set(["acme"]),
  };
  const applied = (one: BlockMeta, deletionsApplied = 7): BlockMeta => ({
    ...one,
    origin: { sources: [], outputCount: 2, deletionsApplied },
  });
  const withRows = (one: BlockMeta, rowCount: number): BlockMeta =>
    applied({ ...one, datasets: [{ ...one.datasets[0]!, rowCount }] });

  it.each<[string, readonly BlockMeta[], number, [string, number][]]>([
    ["lack deleted rows", [withRows(ofAcme, 4), applied(ofUmbrella)], 0, [["acme", 2]]],
    ["lack deleted and duplicate rows", [withRows(ofAcme, 3), applied(ofUmbrella)], 1, [["acme", 2]]],
    ["lack a tenant whose data was all deleted", [applied(ofUmbrella)], 0, [["acme", 6]]],
    ["lack nothing", [applied(ofAcme), applied(ofUmbrella)], 0, []],
  ])("may %s", (_, outputs, duplicateRows, deleted) => {
    const dropped = reportOf({ duplicateRows, deletedRows: new Map(deleted), summedRows: 0 });
    expect(outputsRejection(sources, outputs, dropped, terms)).toBeUndefined();
  });

  it.each<[string, readonly BlockMeta[], number, [string, number][], RegExp]>([
    ["missing rows", [withRows(ofAcme, 4), applied(ofUmbrella)], 0, [["acme", 1]], /rows are missing/u],
    [
      "more deleted rows than there were",
      [withRows(ofAcme, 4), applied(ofUmbrella)],
      0,
      [["acme", 3]],
      /more rows than before/u,
    ],
    [
      "rows deleted for a tenant without deletions",
      [applied(ofAcme)],
      0,
      [["umbrella", 5]],
      /umbrella has no rows to delete/u,
    ],
    [
      "rows deleted for an unknown tenant",
      [applied(ofAcme), applied(ofUmbrella)],
      0,
      [["globex", 1]],
      /no source has/u,
    ],
    ["a missing output without deleted rows", [applied(ofUmbrella)], 6, [], /no output for the tenant acme/u],
    [
      "fewer deletions applied than assigned",
      [applied(ofAcme, 6), applied(ofUmbrella)],
      0,
      [],
      /applied=6 job=7/u,
    ],
    [
      "more deletions applied than assigned",
      [applied(ofAcme, 8), applied(ofUmbrella)],
      0,
      [],
      /applied=8 job=7/u,
    ],
    ["no deletions applied", [ofAcme, applied(ofUmbrella)], 0, [], /applied=0 job=7/u],
  ])("are rejected: %s", (_, outputs, duplicateRows, deleted, reason) => {
    const dropped = reportOf({ duplicateRows, deletedRows: new Map(deleted), summedRows: 0 });
    expect(outputsRejection(sources, outputs, dropped, terms)).toMatch(reason);
  });

  it("keep the level of the source in a rewrite", () => {
    const own = [block(idAt(0), { kind: kindOfLevel(2), tenant: "acme", datasets: [acme] })];
    const rewrite = { ...terms, job: { isRewrite: true, deletionsUpTo: 7 } };
    const output = { ...applied(own[0]!), id: idAt(5), datasets: [{ ...acme, rowCount: 2 }] };
    const dropped = reportOf({ duplicateRows: 0, deletedRows: new Map([["acme", 1]]), summedRows: 0 });
    expect(outputsRejection(own, [output], dropped, rewrite)).toBeUndefined();
    expect(outputsRejection(own, [{ ...output, kind: kindOfLevel(3) }], dropped, rewrite)).toMatch(
      /has the level 3/u,
    );
  });
});

describe("the outputs of a past-day job", () => {
  const own = [0, 1].map((second) =>
    block(idAt(second), { kind: kindOfLevel(3), tenant: "acme", datasets: [dataset({ rowCount: 4 })] }),
  );
  const output = {
    ...mergedBlocks(own, random)[0]!,
    kind: kindOfLevel(5),
    datasets: [dataset({ rowCount: 2 })],
  };
  const job = { isRewrite: false, deletionsUpTo: 0, targetKind: kindOfLevel(5) };

  it.each<[string, readonly BlockMeta[], number, number, number, RegExp | undefined]>([
    ["are accepted with summed rows", [output], 5, 1, 5, undefined],
    ["are rejected if they skip a level", [{ ...output, kind: kindOfLevel(6) }], 6, 0, 5, /has the level 6/u],
    ["are rejected if rows are unaccounted for", [output], 5, 0, 5, /summed=5/u],
    ["are rejected if summed rows left no output", [], 8, 0, 5, /no output|into none/u],
    [
      "are rejected if they were summed without a request",
      [{ ...output, kind: DAILY }],
      6,
      0,
      0,
      /into none/u,
    ],
    [
      "are rejected if they were summed, but should only be compacted",
      [{ ...output, kind: DAILY }],
      6,
      0,
      4,
      /into none/u,
    ],
  ])("%s", (_, outputs, summedRows, duplicateRows, outputLevel, reason) => {
    const dropped = reportOf({ duplicateRows, deletedRows: NONE_DELETED, summedRows });
    const terms = {
      job: { ...job, targetKind: targetKindOfLevel(outputLevel) },
      deletingTenants: new Set<string>(),
    };
    const found = outputsRejection(own, outputs, dropped, terms);
    expect(found ?? "").toMatch(reason ?? /^$/u);
  });

  it("are rejected if the rows left after deletions were summed into nothing", () => {
    const dropped = reportOf({ duplicateRows: 0, deletedRows: new Map([["acme", 3]]), summedRows: 5 });
    const terms = { job, deletingTenants: new Set(["acme"]) };
    expect(outputsRejection(own, [], dropped, terms)).toMatch(/into none/u);
  });
});
