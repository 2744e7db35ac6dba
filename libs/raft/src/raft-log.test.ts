import { describe, expect, it } from "@jest/globals";

import type { LogEntry, LogPosition } from "./index.ts";
import { RaftLog } from "./raft-log.ts";
import { NaiveLog } from "../test/model/naive-log.ts";
import { wrongSeeds, type Chance } from "../test/model/seeded.ts";
import { chainOf } from "../test/scenario/chain-of.ts";

const CACHE = { entryCount: 4, sizeBytes: 10_000 };

/**
 * Applies each operation to both the real log and the reference model. It also simulates a disk,
 * which receives the real log's writes.
 */
class Pair {
  readonly log: RaftLog;
  readonly naive: NaiveLog;
  disk: LogEntry[] = [];
  seq = 0;
  persistedSeq = 0;
  /** The test never truncates entries at or below this index. */
  floor: number;

  constructor(start: LogPosition) {
    this.log = new RaftLog(start, CACHE);
    this.naive = new NaiveLog(start);
    this.floor = start.index;
  }

  append(term: number): void {
    const entry = entryAfter(this.log.last, Math.max(term, this.log.last.term), 10 * term);
    this.log.append(entry);
    this.naive.append(entry);
  }

  truncateFrom(index: number): void {
    this.log.truncateFrom(index);
    this.naive.truncateFrom(index);
  }

  /**
   * Applies the log's pending write to the simulated disk. Returns true if the write contains the
   * entries that the reference model expects, and the disk then holds the whole log.
   */
  handOut(): boolean {
    const { truncateAfter, entries } = this.log.handOut(++this.seq);
    const wanted = this.naive.handOut(this.seq);
    if (truncateAfter) this.disk = this.disk.filter(({ index }) => index <= truncateAfter.index);
    this.disk.push(...entries);
    return isSameList(entries, wanted) && isSameList(this.disk, this.naive.entries) && !this.log.hasUnwritten;
  }

  persisted(seq: number): void {
    this.persistedSeq = Math.max(this.persistedSeq, seq);
    this.log.persisted(seq);
    this.naive.persisted(seq);
  }

  compactTo(index: number): void {
    this.floor = Math.max(this.floor, index);
    this.log.compactTo(index);
    this.naive.compactTo(index);
    this.disk = this.disk.filter((entry) => entry.index > index);
  }

  reset(start: LogPosition): void {
    this.floor = start.index;
    this.log.reset(start);
    this.naive.reset(start);
    this.disk = [];
  }
}

describe("RaftLog", () => {
  it("behaves like a simple list under random operations", () => {
    expect(
      wrongSeeds(2_000, (chance) => {
        const pair = new Pair({ index: chance.between(0, 3), term: 1, chain: 9 });
        for (let step = 0; step < 40; step++) {
          if (!change(chance, pair) || !isSame(chance, pair)) return false;
        }
        return true;
      }),
    ).toEqual([]);
  });

  it("keeps the newest entries in memory, and all that are not on disk", () => {
    const pair = new Pair({ index: 1, term: 1, chain: 9 });
    for (let count = 0; count < 20; count++) pair.append(1);
    expect(pair.log.entries(2, 22)).toHaveLength(20);
    pair.handOut();
    pair.append(1);
    pair.persisted(1);
    // Every entry except 22 is now on disk, so the cache is free to evict. It shrinks to three
    // entries, which is three quarters of its limit.
    expect(pair.log.entries(20, 23)).toHaveLength(3);
    expect(pair.log.entries(19, 23)).toBeUndefined();
  });

  it("limits the bytes in memory", () => {
    const log = new RaftLog({ index: 0, term: 0, chain: 0 }, { entryCount: 1_000, sizeBytes: 1_000 });
    for (let count = 0; count < 10; count++) log.append(entryAfter(log.last, 1, 300));
    log.handOut(1);
    log.persisted(1);
    expect(log.entries(9, 11)).toHaveLength(2);
    expect(log.entries(8, 11)).toBeUndefined();
  });

  it("treats entries restored at startup as stored", () => {
    const log = new RaftLog({ index: 0, term: 0, chain: 0 }, CACHE);
    for (let count = 0; count < 10; count++) log.restoreStable(entryAfter(log.last, 1));
    expect([log.stableIndex, log.hasUnwritten]).toEqual([10, false]);
    expect(log.entries(9, 11)).toHaveLength(2);
    expect(log.entries(1, 11)).toBeUndefined();
  });

  it("refuses to truncate before its start, and to append with a gap", () => {
    const log = new RaftLog({ index: 3, term: 1, chain: 0 }, CACHE);
    expect(() => log.truncateFrom(3)).toThrow("before the start");
    expect(() => log.append({ ...entryAfter(log.last, 1), index: 5 })).toThrow("not consecutive");
  });

  it.each([
    { name: "an equal log", index: 3, term: 2, want: true },
    { name: "a longer log", index: 9, term: 2, want: true },
    { name: "a shorter log", index: 2, term: 2, want: false },
    { name: "a shorter log of a later term", index: 1, term: 3, want: true },
    { name: "a longer log of an earlier term", index: 9, term: 1, want: false },
  ])("decides whether another log is up to date: $name", ({ index, term, want }) => {
    const log = new RaftLog({ index: 2, term: 1, chain: 0 }, CACHE);
    log.append(entryAfter(log.last, 2));
    expect(log.isUpToDate(index, term)).toBe(want);
  });
});

/**
 * Applies a random operation to both the log and the model. Returns false if the operation asked
 * which entries to write to disk and the log returned the wrong entries.
 */
function change(chance: Chance, pair: Pair): boolean {
  const { log } = pair;
  const what = chance.next();
  if (what < 0.4) pair.append(chance.between(1, 9));
  else if (what < 0.55 && log.lastIndex > pair.floor) {
    pair.truncateFrom(chance.between(pair.floor + 1, log.lastIndex));
  } else if (what < 0.75) return pair.handOut();
  else if (what < 0.93 && pair.persistedSeq < pair.seq) {
    pair.persisted(chance.between(pair.persistedSeq + 1, pair.seq));
  } else if (what < 0.98) pair.compactTo(chance.between(log.start.index, log.stableIndex));
  else pair.reset({ index: log.lastIndex + chance.between(0, 3), term: log.last.term, chain: 7 });
  return true;
}

function isSame(chance: Chance, { log, naive, persistedSeq, seq }: Pair): boolean {
  if (log.lastIndex !== naive.lastIndex || !isSamePosition(log.start, naive.start)) return false;
  if (log.stableIndex !== naive.stableIndex) return false;
  for (let index = log.start.index - 1; index <= log.lastIndex + 1; index++) {
    if (!isSamePosition(log.position(index), naive.position(index))) return false;
  }
  const [term, place] = [chance.between(0, 10), chance.between(log.start.index, log.lastIndex + 2)];
  if (log.lastAtMost(term, place) !== naive.lastAtMost(term, place)) return false;
  const tail = { entryCount: chance.between(0, 10), sizeBytes: chance.between(0, 500) };
  if (!isSamePosition(log.tailStart(place, tail), naive.tailStart(place, tail))) return false;
  const from = chance.between(log.start.index + 1, log.lastIndex + 1);
  const cached = log.entries(from, log.lastIndex + 1);
  const wanted = naive.entries.filter(({ index }) => index >= from);
  // An entry may be missing from the cache only if it is on disk. Once the whole log is on disk,
  // the cache must be within its size limit.
  const mayLack = from <= log.stableIndex;
  const mustLack =
    seq === persistedSeq && log.stableIndex === log.lastIndex && wanted.length > CACHE.entryCount;
  return cached === undefined ? mayLack : !mustLack && isSameList(cached, wanted);
}

function entryAfter(before: LogPosition, term: number, sizeBytes = 1): LogEntry {
  const payload = new Uint8Array(sizeBytes);
  const entry = { index: before.index + 1, term, type: "command", payload } as const;
  return { ...entry, chain: chainOf(before.chain, entry) };
}

function isSamePosition(a: LogPosition | undefined, b: LogPosition | undefined): boolean {
  return a?.index === b?.index && a?.term === b?.term && a?.chain === b?.chain;
}

/** Returns whether both lists contain the same entry objects, compared by reference. */
function isSameList(a: readonly LogEntry[], b: readonly LogEntry[]): boolean {
  return a.length === b.length && a.every((entry, at) => entry === b[at]);
}
