import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { createClient } from "@connectrpc/connect";
import { freePorts } from "@hearth/testing";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { IndexService } from "@hearth/proto/hearth/metastore/v1";
import { inProcessTransport } from "@hearth/rpc";
import { seededRandom, systemClock } from "@hearth/runtime";

import { recoverMetastore } from "../../src/index.ts";
import { START_MS, ulidAt, packedBlock } from "../support/blocks.ts";
import {
  blocksOf,
  hasOwner,
  memberSettings,
  newBucket,
  startMember,
  until,
  votersOf,
  type GroupMember,
} from "../support/metastore-group.ts";

const TIMEOUT_MS = 90_000;
const { signal } = new AbortController();
const random = seededRandom(3);

/** Three nodes that can be stopped, wiped and started individually. */
class Trio implements AsyncDisposable {
  readonly names: readonly string[];
  readonly #folder: string;
  readonly bucket = newBucket();
  readonly #running = new Map<string, AsyncDisposableStack>();

  constructor(folder: string, names: readonly string[]) {
    this.#folder = folder;
    this.names = names;
  }

  async start(name: string): Promise<GroupMember> {
    const opened = new AsyncDisposableStack();
    this.#running.set(name, opened);
    return await startMember(this.#folderOf(name), { name, names: this.names, bucket: this.bucket }, opened);
  }

  async stop(name: string): Promise<void> {
    await this.#running.get(name)?.disposeAsync();
    this.#running.delete(name);
  }

  async wipe(name: string): Promise<void> {
    await rm(this.#folderOf(name), { recursive: true });
  }

  async recover(name: string) {
    const settings = memberSettings(this.#folderOf(name), { name, names: this.names });
    return recoverMetastore({ clock: systemClock, onStep() {} }, settings, true, signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.names.map((name) => this.stop(name)));
  }

  #folderOf(name: string): string {
    return join(this.#folder, String(this.names.indexOf(name)));
  }
}

async function register({ metastore }: GroupMember, count: number): Promise<string[]> {
  const index = createClient(IndexService, inProcessTransport(metastore.services, []));
  const ids = Array.from({ length: count }, (_, at) => ulidAt(START_MS + at, random));
  for (const id of ids) {
    const { refusals } = await index.addBlocks({ packedBlocks: [packedBlock(id)] });
    expect(refusals).toEqual([]);
  }
  return ids;
}

async function infoOf({ admin }: GroupMember) {
  return (await admin.nodeInfo({})).node!;
}

/**
 * Returns the index of the last entry that the leader knows to be on the follower's disk. Any later
 * entries could be lost when the follower's process stops.
 */
async function storedIndex(leader: GroupMember, follower: GroupMember): Promise<bigint> {
  const { stats } = await infoOf(leader);
  const peer = stats!.name.findIndex((name) => name.startsWith(`peer ${follower.name}/`));
  return BigInt(/match_index=(\d+)/u.exec(stats!.value[peer] ?? "")?.[1] ?? 0);
}

async function isLeading(member: GroupMember): Promise<boolean> {
  // Check `state` rather than `leaderId`, because `leaderId` is set before the node is ready to
  // accept proposals.
  return (await infoOf(member)).state === "Leader";
}

/**
 * Returns the number of requests that this node has refused for being addressed to an earlier epoch
 * of the cluster.
 */
async function foreignRequests({ registry }: GroupMember): Promise<number> {
  const { body } = await registry.expose();
  const match = /transport_refused_requests_total\{reason="foreign"\} (\d+)/u.exec(body);
  return Number(match?.[1] ?? 0);
}

describe("a group of three that permanently lost two nodes", () => {
  let folder: string;
  let trio: Trio;

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), "metastore-lost-majority-"));
    trio = new Trio(
      folder,
      (await freePorts(3)).map((port) => `127.0.0.1:${port}`),
    );
  });

  afterAll(async () => {
    await trio[Symbol.asyncDispose]();
    await rm(folder, { recursive: true, force: true });
  });

  it(
    "continues from the survivor, ignores nodes of the old epoch, and lets wiped nodes join",
    async () => {
      const members = await Promise.all(trio.names.map((name) => trio.start(name)));
      await until(async () => (await Promise.all(members.map(isLeading))).includes(true));
      // Wait until the group has claimed the bucket before registering any blocks. Otherwise, the
      // metastore would check that it has the right bucket by looking for the objects of the
      // registered blocks, and this test never stores those objects.
      await until(() => hasOwner(trio.bucket));
      const leader = members[(await Promise.all(members.map(isLeading))).indexOf(true)]!;
      const [survivor, wiped] = members.filter((member) => member !== leader);
      const blocks = await register(leader, 20);
      const { lastIndex } = await infoOf(leader);
      await until(async () => (await storedIndex(leader, survivor!)) >= lastIndex);
      for (const name of trio.names) await trio.stop(name);

      const outcome = await trio.recover(survivor!.name);
      expect(outcome).toMatchObject({ type: "recovered", recovered: { identity: { recoveryEpoch: 1 } } });
      const alone = await trio.start(survivor!.name);
      await until(() => isLeading(alone));
      expect(await votersOf(alone)).toEqual([alone.name]);
      blocks.push(...(await register(alone, 5)));
      expect((await blocksOf(alone, blocks)).toSorted()).toEqual(blocks.toSorted());

      // Bring back one of the supposedly lost nodes with its old files. The survivor must ignore
      // it.
      const { currentTerm } = await infoOf(alone);
      const old = await trio.start(leader.name);
      await until(async () => (await foreignRequests(alone)) > 3);
      expect(await infoOf(alone)).toMatchObject({ currentTerm });
      expect((await infoOf(old)).leaderId).toBe("");
      blocks.push(...(await register(alone, 5)));

      // A wiped node can now reach both the survivor and the stale node. Check that the wiped node
      // joins the survivor's group.
      await trio.wipe(wiped!.name);
      const joined = await trio.start(wiped!.name);
      await until(async () => (await votersOf(alone)).includes(joined.name));
      await trio.stop(old.name);
      await trio.wipe(old.name);
      const last = await trio.start(old.name);
      await until(async () => (await votersOf(alone)).length === 3);
      expect((await votersOf(alone)).toSorted()).toEqual(trio.names.toSorted());
      blocks.push(...(await register(alone, 5)));
      for (const member of [alone, joined, last]) {
        await until(async () => (await blocksOf(member, blocks)).length === blocks.length);
      }
    },
    TIMEOUT_MS,
  );
});
