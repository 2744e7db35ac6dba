import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { createClient } from "@connectrpc/connect";
import { IndexService, MetadataQueryService } from "@hearth/proto/hearth/metastore/v1";
import { MembershipClient } from "@hearth/raft-node";
import { inProcessTransport } from "@hearth/rpc";
import { freePorts } from "@hearth/testing";
import { expect, it } from "@jest/globals";

import {
  type GroupMember,
  MetastoreGroup,
  newBucket,
  startMember,
  until,
} from "../support/metastore-group.ts";
import { requestRebuild } from "../support/rebuild-request.ts";

const WAY_FORWARD = /lost their disks.*rebuild-index/u;

it("a new group forms only when all nodes are empty, and an old directory cannot return to it", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), "metastore-lost-majority-"));
  await using opened = new AsyncDisposableStack();
  const names = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const bucket = newBucket();
  const nodes: GroupMember[] = [];
  const stop = async (at: number) => nodes[at]?.metastore[Symbol.asyncDispose]();
  const restart = async (at: number, disk: string): Promise<void> => {
    await stop(at);
    nodes[at] = await startMember(
      join(folder.path, disk, String(at)),
      { name: names[at]!, names, bucket },
      opened,
    );
  };
  const problemOf = (at: number): string => nodes[at]!.metastore.readinessProblem() ?? "";
  const client = new MembershipClient({ tls: undefined, token: undefined });
  const clusterOf = async (at: number) =>
    (await client.call(names[at]!, (node) => node.getStatus({}))).clusterId;

  for (const at of [0, 1, 2]) await restart(at, "old");
  await until(async () => [0, 1, 2].every((at) => problemOf(at) === ""));
  const oldCluster = await clusterOf(0);

  for (const at of [0, 1, 2]) await stop(at);
  for (const [at, disk] of ["new", "new", "old"].entries()) await restart(at, disk);
  await until(async () => problemOf(2).includes("has no leader"));
  const problems = [0, 1, 2].map(problemOf);

  await restart(2, "new");
  await until(async () => [0, 1, 2].every((at) => problemOf(at).includes("belongs to another metastore")));
  expect(await clusterOf(0)).not.toBe(oldCluster);
  for (const problem of problems) expect(problem).toMatch(WAY_FORWARD);

  await restart(2, "old");
  await until(async () => /reason="foreign"[^\n]* [1-9]/u.test((await nodes[2]!.registry.expose()).body));
  expect(problemOf(2)).toMatch(WAY_FORWARD);
}, 90_000);

it("every node serves queries as soon as a rebuild has taken over the bucket", async () => {
  const bucket = newBucket();
  {
    await using lost = await MetastoreGroup.start(1, {}, bucket);
    await until(async () => lost.members[0]!.metastore.readinessProblem() === undefined);
  }
  await using group = await MetastoreGroup.start(3, {}, bucket);
  const isRejecting = ({ metastore }: GroupMember) =>
    metastore.readinessProblem()?.includes("another metastore");
  const transportOf = ({ metastore }: GroupMember) => inProcessTransport(metastore.services, []);
  await until(async () => group.members.every(isRejecting));
  const { leader, followers } = await group.settled();
  await requestRebuild(createClient(IndexService, transportOf(leader)));
  for (const follower of followers) {
    const query = createClient(MetadataQueryService, transportOf(follower));
    await expect(query.queryMetadata({ tenants: ["acme"] })).resolves.toBeDefined();
  }
}, 90_000);
