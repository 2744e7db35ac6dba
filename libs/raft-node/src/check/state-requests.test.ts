import { createClient } from "@connectrpc/connect";
import { describe, expect, it } from "@jest/globals";
import { Code } from "@hearth/errors";
import { RaftCheckService } from "@hearth/proto/hearth/raft/v1";
import { inProcessTransport } from "@hearth/rpc";

import { checkService, type CheckedLog } from "./state-requests.ts";
import { envelopeTo } from "../transport/index.ts";
import type { Identity } from "../replicated-log/identity.ts";
import { CheckedNode } from "../../test/check/support/checked-group.ts";

const membership = { voters: ["a/0", "b/0"], outgoing: [], learners: [] };
const leader: Identity = { clusterId: "c".repeat(32), nodeId: "a/0" };
const envelope = envelopeTo("b/0", leader);

function start() {
  const node = new CheckedNode("b/0", () => membership);
  node.checkpoints = [{ index: 10, digest: "own" }];
  return { node, ...serving(node.log) };
}

function serving(log: CheckedLog) {
  const rejected: string[] = [];
  const observer = {
    onFrame() {},
    onDropped() {},
    onRejected: ({ reason }: { reason: string }) => void rejected.push(reason),
  };
  const service = checkService({ log, stateVersion: 1, observer });
  return { rejected, client: createClient(RaftCheckService, inProcessTransport([service], [])) };
}

const request = { envelope, stateVersion: 1, index: 10n };

describe("a request for the state digest", () => {
  it.each([
    { name: "returns the digest at a checkpoint", sent: request, want: { stateVersion: 1, digest: "own" } },
    {
      name: "returns none at other indexes",
      sent: { ...request, index: 20n },
      want: { stateVersion: 1, digest: "" },
    },
    {
      name: "can ask for the version only",
      sent: { ...request, index: 0n },
      want: { stateVersion: 1, digest: "" },
    },
    {
      name: "returns none to a node of another version",
      sent: { ...request, stateVersion: 2 },
      want: { stateVersion: 1, digest: "" },
    },
  ])("$name", async ({ sent, want }) => {
    const { client, node } = start();
    expect(await client.compareState(sent)).toMatchObject(want);
    expect(node.problem).toBeUndefined();
  });

  it("stops the node if a quorum has a different digest, and then fails", async () => {
    const { client, node } = start();
    await client.compareState({ ...request, agreedDigest: "other" });
    expect(node.problem).toMatch(/^index=10 digest=own quorum_digest=other: /u);
    await expect(client.compareState(request)).rejects.toMatchObject({ code: Code.Unavailable });
  });

  it.each([
    { name: "equals that of the quorum", sent: { ...request, agreedDigest: "own" } },
    { name: "is unknown at this index", sent: { ...request, index: 20n, agreedDigest: "other" } },
    {
      name: "belongs to another version than the quorum's",
      sent: { ...request, stateVersion: 2, agreedDigest: "other" },
    },
  ])("does not stop the node if its digest $name", async ({ sent }) => {
    const { client, node } = start();
    await client.compareState(sent);
    expect(node.problem).toBeUndefined();
  });

  it.each([
    {
      name: "it is meant for another cluster",
      sent: { ...request, envelope: { ...envelope, clusterId: "d".repeat(32) } },
      code: Code.PermissionDenied,
      reason: "foreign",
    },
    {
      name: "it is meant for another node",
      sent: { ...request, envelope: { ...envelope, receiver: "c/0" } },
      code: Code.PermissionDenied,
      reason: "foreign",
    },
    {
      name: "it has no envelope",
      sent: { stateVersion: 1, index: 10n },
      code: Code.InvalidArgument,
      reason: "invalid",
    },
    {
      name: "its index is invalid",
      sent: { ...request, index: 2n ** 60n },
      code: Code.InvalidArgument,
      reason: "invalid",
    },
    {
      name: "its digest is too long",
      sent: { ...request, agreedDigest: "d".repeat(65) },
      code: Code.InvalidArgument,
      reason: "invalid",
    },
  ])("is rejected and counted if $name", async ({ sent, code, reason }) => {
    const { client, node, rejected } = start();
    const withVerdict = { agreedDigest: "other", ...sent };
    await expect(client.compareState(withVerdict)).rejects.toMatchObject({ code });
    expect(rejected).toEqual([reason]);
    expect(node.problem).toBeUndefined();
  });

  it("fails while the node does not know its identity", async () => {
    const { node } = start();
    const { client } = serving({ ...node.log, identity: undefined });
    await expect(client.compareState(request)).rejects.toMatchObject({ code: Code.Unavailable });
  });
});
