import { describe, expect, it } from "@jest/globals";
import type { BlockMeta } from "@hearth/block";
import { seededRandom } from "@hearth/runtime";

import { STATE_VERSION } from "../state/command-codec.ts";
import { MetastoreState } from "../state/metastore-state.ts";
import { encodeState, StateDecoder } from "../state/snapshot-codec.ts";
import { DigestSum, ElementHash } from "./state-digest.ts";
import {
  dataset,
  MEMORY,
  labelsOf,
  START_MS,
  ulidAt,
  block,
  encodeAddBlocks,
} from "../../test/support/blocks.ts";
import { randomCommand } from "../../test/support/fuzz-commands.ts";
import { slowDigest } from "../../test/support/slow-digest.ts";

const random = seededRandom(1);
const [first = "", second = ""] = [0, 1].map((hour) => ulidAt(START_MS + hour * 3_600_000, random));
const NANOS = BigInt(START_MS) * 1_000_000n;

function restored(state: MetastoreState): MetastoreState {
  const decoder = new StateDecoder();
  for (const frame of encodeState(state.capture())) decoder.add(frame);
  return decoder.finish();
}

interface Command {
  readonly id?: string;
  readonly block?: Partial<BlockMeta>;
  readonly stampNanos?: bigint;
}

function stateAfter(...commands: readonly Command[]): MetastoreState {
  const state = new MetastoreState();
  for (const { id = first, block: fields, stampNanos = NANOS } of commands) {
    state.apply(encodeAddBlocks([block(id, fields)], { version: STATE_VERSION, stampNanos }));
  }
  return state;
}

describe("the digest of a state", () => {
  it("equals that of a full computation and of a restored snapshot, after any commands", () => {
    for (let seed = 0; seed < 10; seed++) {
      const random = seededRandom(seed);
      const state = new MetastoreState();
      for (let n = 0; n < 20; n++) {
        state.apply(randomCommand(random));
        expect({ seed, n, digest: state.digest() }).toEqual({ seed, n, digest: slowDigest(state) });
      }
      const again = restored(state);
      expect(again.digest()).toBe(state.digest());
      const next = randomCommand(random);
      state.apply(next);
      again.apply(next);
      expect(again.digest()).toBe(state.digest());
    }
  });

  it("does not change if a command has no effect", () => {
    const once = stateAfter({});
    const twice = stateAfter({}, {});
    expect(twice.digest()).toBe(once.digest());
  });

  it.each<{ name: string; other: readonly Command[] }>([
    { name: "a missing block", other: [] },
    { name: "an additional block", other: [{}, { id: second }] },
    { name: "a different block id", other: [{ id: second }] },
    { name: "a different size", other: [{ block: { sizeBytes: 10_001 } }] },
    { name: "a different tenant", other: [{ block: { datasets: [dataset({ tenant: "other" })] } }] },
    {
      name: "a different label set",
      other: [{ block: { datasets: [dataset({ labelSets: [labelsOf("shop", MEMORY)] })] } }],
    },
    { name: "a rejected block", other: [{ block: { shard: 0 } }] },
    { name: "a later stamp", other: [{ stampNanos: NANOS + 1n }] },
    { name: "a later registration", other: [{ stampNanos: NANOS + 1_000_000n }] },
  ])("differs for $name", ({ other }) => {
    expect(stateAfter(...other).digest()).not.toBe(stateAfter({}).digest());
  });

  // Nodes that run the same state version compare their digests, so the digest must stay stable. If
  // your change alters the value below, increment `STATE_VERSION`.
  it("is the same in all programs of one version", () => {
    const state = stateAfter({}, { id: second, block: { shard: 0 } });
    expect({ version: STATE_VERSION, digest: state.digest() }).toEqual({
      version: 16,
      digest: "6609d624d264a17b",
    });
  });
});

describe("the hash of an element", () => {
  const hashOf = (bytes: Uint8Array): string => {
    const sum = new DigestSum();
    sum.add(new ElementHash().begin(1).bytes(bytes).end());
    return sum.toString();
  };

  it("differs in both lanes for each flipped bit and each length", () => {
    const random = seededRandom(2);
    const bytes = random.fill(new Uint8Array(41));
    const hashes = Array.from({ length: bytes.length + 1 }, (_, length) => hashOf(bytes.subarray(0, length)));
    for (let bit = 0; bit < bytes.length * 8; bit++) {
      const changed = bytes.slice();
      changed[bit >> 3]! ^= 1 << (bit & 7);
      hashes.push(hashOf(changed));
    }
    expect(new Set(hashes.map((hash) => hash.slice(0, 8))).size).toBe(hashes.length);
    expect(new Set(hashes.map((hash) => hash.slice(8))).size).toBe(hashes.length);
  });

  it("does not depend on the position of the bytes in memory", () => {
    const bytes = seededRandom(3).fill(new Uint8Array(40));
    const shifted = new Uint8Array(41);
    shifted.set(bytes, 1);
    expect(hashOf(shifted.subarray(1))).toBe(hashOf(bytes));
  });
});
