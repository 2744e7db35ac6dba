import { describe, expect, it } from "@jest/globals";
import { SegmentSet, kindOfLevel, SEGMENT } from "@hearth/block";
import { atOnce, seededRandom } from "@hearth/runtime";
import { type Candidate, chooseBlocks } from "./choose-blocks.ts";
import { START_MS, ulidAt } from "../../../test/support/blocks.ts";

/** Each block is named by a letter. */
const idOf = (name: string): string =>
  ulidAt(START_MS + name.charCodeAt(0), seededRandom(name.charCodeAt(0)));
const segments = (names: string): Candidate[] =>
  Array.from(names, (name) => ({ id: idOf(name), kind: SEGMENT, trust: "sound" }));

/** A block with a later letter is from a later job. */
function merged(name: string, from: string, trust: Candidate["trust"] = "sound"): Candidate {
  const lineage = {
    segments: SegmentSet.of(Array.from(from, idOf)).toString(),
    oldestMs: 0,
    token: name.charCodeAt(0),
  };
  return { id: idOf(name), kind: kindOfLevel(1), trust, origin: { sources: [], outputCount: 1, lineage } };
}

/** Returns a block as a script generates it: with sources that never existed, and no lineage. */
function generated(name: string): Candidate {
  const origin = { sources: [idOf("z")], outputCount: 1 };
  return { id: idOf(name), kind: kindOfLevel(1), trust: "sound", origin };
}

function named(ids: Iterable<string>): string {
  const set = new Set(ids);
  return Array.from("abcklm")
    .filter((name) => set.has(idOf(name)))
    .join("");
}

/** Lists the chosen blocks, and each replaced one as `block>replacements`. */
function choose(candidates: readonly Candidate[]): string {
  const { chosen, replaced } = atOnce(chooseBlocks(candidates));
  const others = Array.from(replaced, ([id, replacements]) => `${named([id])}>${named(replacements)}`);
  return [named(chosen), ...others.sort()].join(" ");
}

describe("chooseBlocks", () => {
  it.each<[string, string, Candidate[], string]>([
    ["an output replaces its sources", "abc", [merged("k", "ab")], "ck a>k b>k"],
    ["it does so after some of them are gone", "b", [merged("k", "ab")], "k b>k"],
    ["the later of two equal outputs wins", "", [merged("k", "ab"), merged("l", "ab")], "l k>l"],
    ["an unfinished job gives way", "a", [merged("k", "ab"), merged("l", "bc")], "al k>al"],
    ["it wins if it has the last copy", "c", [merged("k", "ab"), merged("l", "bc")], "ck l>ck"],
    ["of two last copies, one is only left out", "", [merged("k", "ab"), merged("l", "bc")], "l"],
    ["a suspect gives way to its sources", "ab", [merged("k", "ab", "suspect")], "ab k>ab"],
    ["it stays if a source is gone", "a", [merged("k", "ab", "suspect")], "k a>k"],
    ["a barred block is never chosen", "a", [merged("k", "ab", "barred")], "a"],
    ["blocks without a lineage stand alone", "a", [generated("k"), generated("l")], "akl"],
    ["a merge replaces such a block", "", [generated("k"), merged("l", "k")], "l k>l"],
  ])("%s", (_, names, outputs, want) => {
    const candidates = [...segments(names), ...outputs];
    expect([choose(candidates), choose(candidates.toReversed())]).toEqual([want, want]);
  });
});
