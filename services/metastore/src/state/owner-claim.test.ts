import { describe, expect, it } from "@jest/globals";
import { encodeClaimBucket, STATE_VERSION } from "./command-codec.ts";
import { MetastoreState } from "./metastore-state.ts";
import { encodeState, StateDecoder } from "./snapshot-codec.ts";
import { NO_CLAIM, type BucketOwnerClaim } from "./owner-claim.ts";
import { slowDigest } from "../../test/support/slow-digest.ts";

const first: BucketOwnerClaim = { ownerId: "1".repeat(32), takesOver: false };
const second: BucketOwnerClaim = { ownerId: "2".repeat(32), takesOver: false };
const envelope = { version: STATE_VERSION, stampNanos: 1n };

function stateAfter(...claims: readonly BucketOwnerClaim[]): MetastoreState {
  const state = new MetastoreState();
  for (const claim of claims) state.apply(encodeClaimBucket(claim, envelope));
  return state;
}

function restored(state: MetastoreState): MetastoreState {
  const decoder = new StateDecoder();
  for (const frame of encodeState(state.capture())) decoder.add(frame);
  return decoder.finish();
}

describe("the claim of a metastore to its bucket", () => {
  it.each<{ name: string; claims: readonly BucketOwnerClaim[]; want: BucketOwnerClaim }>([
    { name: "is empty at first", claims: [], want: NO_CLAIM },
    { name: "keeps the first ID", claims: [first, second], want: first },
    {
      name: "records that the bucket is still to be taken over",
      claims: [first, { ...first, takesOver: true }],
      want: { ...first, takesOver: true },
    },
    {
      name: "records when the takeover is done",
      claims: [{ ...first, takesOver: true }, first],
      want: first,
    },
  ])("$name", ({ claims, want }) => {
    const state = stateAfter(...claims);
    expect(state.ownerClaim).toEqual(want);
    expect(restored(state).ownerClaim).toEqual(want);
    expect(state.digest()).toBe(slowDigest(state));
    expect(restored(state).digest()).toBe(state.digest());
  });

  it("is part of the digest", () => {
    const digests = [stateAfter(first), stateAfter(second), stateAfter({ ...first, takesOver: true })];
    expect(new Set(digests.map((state) => state.digest())).size).toBe(3);
  });

  it("is rejected if its ID is invalid", () => {
    const state = new MetastoreState();
    expect(state.apply(encodeClaimBucket({ ...first, ownerId: "x" }, envelope))).toMatchObject({
      type: "rejected",
    });
    expect(state.ownerClaim).toEqual(NO_CLAIM);
  });
});
