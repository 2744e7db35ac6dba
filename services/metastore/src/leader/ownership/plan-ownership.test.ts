import { describe, expect, it } from "@jest/globals";
import { NO_CLAIM, type BucketOwnerClaim } from "../../state/owner-claim.ts";
import { decodeBucketOwner, encodeBucketOwner, type FoundBucketOwner } from "./owner-record.ts";
import { planOwnership, type BucketContent } from "./plan-ownership.ts";

const OURS = "0".repeat(32);
const THEIRS = "f".repeat(32);
const claim: BucketOwnerClaim = { ownerId: OURS, takesOver: false };
const takingOver: BucketOwnerClaim = { ownerId: OURS, takesOver: true };
const absent: FoundBucketOwner = { type: "absent" };
const corrupt: FoundBucketOwner = { type: "corrupt" };

function signedBy(ownerId: string): FoundBucketOwner {
  return { type: "signed", record: { ownerId, since: "2026-01-01T00:00:00.000Z", host: "meta-0" } };
}

interface Row {
  readonly name: string;
  readonly claim: BucketOwnerClaim;
  readonly found: FoundBucketOwner;
  readonly content?: BucketContent;
  readonly want: object;
}

describe("the owner of a bucket", () => {
  const rejected = { type: "reject" };
  const signed = { type: "sign", replaces: false };
  it.each<Row>([
    { name: "is this metastore if the ID matches", claim, found: signedBy(OURS), want: { type: "keep" } },
    { name: "is another one if the ID differs", claim, found: signedBy(THEIRS), want: rejected },
    {
      name: "is another one if this metastore is new",
      claim: NO_CLAIM,
      found: signedBy(THEIRS),
      want: rejected,
    },
    {
      name: "is this metastore if the ID is corrupt and the index knows the blocks",
      claim,
      found: corrupt,
      content: "known",
      want: { ...signed, replaces: true },
    },
    {
      name: "is unknown if the ID is corrupt and the index does not know the blocks",
      claim,
      found: corrupt,
      want: rejected,
    },
    {
      name: "is this metastore if the bucket is empty",
      claim: NO_CLAIM,
      found: absent,
      content: "empty",
      want: signed,
    },
    {
      name: "is this metastore if the index knows the blocks",
      claim: NO_CLAIM,
      found: absent,
      content: "known",
      want: signed,
    },
    {
      name: "is unknown if the index does not know the blocks",
      claim: NO_CLAIM,
      found: absent,
      content: "unknown",
      want: rejected,
    },
    {
      name: "is unknown if none of the indexed blocks is there",
      claim,
      found: absent,
      content: "lost",
      want: { ...rejected, isLost: true },
    },
    {
      name: "is this metastore again if the ID was lost",
      claim,
      found: absent,
      content: "known",
      want: signed,
    },
    {
      name: "changes in a takeover",
      claim: takingOver,
      found: signedBy(THEIRS),
      want: { ...signed, replaces: true },
    },
    {
      name: "changes in a takeover with a corrupt ID",
      claim: takingOver,
      found: corrupt,
      want: { ...signed, replaces: true },
    },
    {
      name: "changes in a takeover with unknown blocks",
      claim: takingOver,
      found: absent,
      want: signed,
    },
    {
      name: "has changed after a takeover",
      claim: takingOver,
      found: signedBy(OURS),
      want: { type: "settle" },
    },
  ])("$name", async ({ claim: own, found, content = "unknown", want }) => {
    expect(await planOwnership(own, found, async () => content)).toMatchObject(want);
  });

  it("is named in the rejection, with three ways to continue", async () => {
    const plan = await planOwnership(claim, signedBy(THEIRS), async () => "known");
    for (const part of [
      THEIRS,
      "meta-0",
      "-storage.filesystem.dir",
      "-metastore.raft.bootstrap-peers",
      "rebuild-index -server-pid=",
      // The message must not claim that nothing is being stored. Pushed profiles are still written
      // to the bucket, where they wait for the owner to register them.
      "serves no queries and removes nothing",
    ]) {
      expect(plan).toMatchObject({ reason: expect.stringContaining(part) });
    }
  });
});

describe("the owner record", () => {
  it("survives a round trip", () => {
    const record = { ownerId: OURS, since: "2026-01-01T00:00:00.000Z", host: "meta-0" };
    expect(decodeBucketOwner(encodeBucketOwner(record))).toEqual({ type: "signed", record });
  });

  it.each(["", "{", "null", "[]", "{}", '{"ownerId":7}', `{"ownerId":"${OURS}0"}`, "\u0000\u0001"])(
    "is corrupt if it contains %j",
    (text) => {
      expect(decodeBucketOwner(Buffer.from(text))).toEqual({ type: "corrupt" });
    },
  );
});
