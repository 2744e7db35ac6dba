import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { createClient } from "@connectrpc/connect";
import { freePorts } from "@hearth/testing";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { NotLeaderError, UnavailableError } from "@hearth/errors";
import {
  CompactionAdminService,
  CompactionService,
  IndexService,
  TenantService,
} from "@hearth/proto/hearth/metastore/v1";
import { inProcessTransport } from "@hearth/rpc";
import { seededRandom, systemClock } from "@hearth/runtime";

import { START_MS, ulidAt, packedBlock } from "../support/blocks.ts";
import {
  blocksOf,
  newBucket,
  startMember,
  until,
  votersOf,
  type GroupMember,
} from "../support/metastore-group.ts";

const POLL_MS = 10;
const TIMEOUT_MS = 90_000;

/**
 * A background task that registers blocks one at a time until it is stopped. Each block is sent to
 * whichever member accepts it.
 */
class Registering {
  readonly acknowledged: string[] = [];
  readonly #random = seededRandom(1);
  readonly #members: readonly GroupMember[];
  #isStopped = false;
  readonly ended: Promise<void>;

  constructor(members: readonly GroupMember[]) {
    this.#members = members;
    this.ended = this.#run();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.ended;
  }

  async #run(): Promise<void> {
    for (let number = 0; !this.#isStopped; number++) {
      const id = ulidAt(START_MS + number, this.#random);
      while (!(await this.#register(id))) await systemClock.sleep(POLL_MS);
      this.acknowledged.push(id);
    }
  }

  async #register(id: string): Promise<boolean> {
    for (const { metastore } of this.#members) {
      try {
        await createClient(IndexService, inProcessTransport(metastore.services, [])).addBlocks({
          packedBlocks: [packedBlock(id)],
        });
        return true;
      } catch (error) {
        if (!(error instanceof NotLeaderError) && !(error instanceof UnavailableError)) throw error;
      }
    }
    return false;
  }
}

/**
 * Makes calls that require a minimum command version, and checks that a follower redirects them to
 * the leader. Only the leader knows which versions the members run, so a follower must not reject
 * such calls as unsupported.
 */
async function expectReferralToLeader({ metastore }: GroupMember): Promise<void> {
  const transport = inProcessTransport(metastore.services, []);
  for (const call of [
    () => createClient(CompactionAdminService, transport).releaseBlocks({}),
    () => createClient(CompactionService, transport).pollJobs({ worker: "worker" }),
    () => createClient(TenantService, transport).deleteTenant({ tenant: "acme" }),
  ]) {
    await expect(call()).rejects.toThrow(NotLeaderError);
  }
}

describe("a metastore that grows from one node to three, and back", () => {
  let folder: string;
  const opened = new AsyncDisposableStack();

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), "metastore-grow-"));
  });

  afterAll(async () => {
    await opened.disposeAsync();
    await rm(folder, { recursive: true, force: true });
  });

  it(
    "continues to register blocks, and loses none",
    async () => {
      const names = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
      const [first = "", ...others] = names;
      const bucket = newBucket();
      const alone = { name: first, names: [first], more: { bindAddress: first }, bucket };
      const leader = await startMember(join(folder, "0"), alone, opened);
      const members = [leader];
      const registering = new Registering(members);
      opened.defer(() => registering.stop());
      await until(async () => registering.acknowledged.length > 20);

      for (const [at, name] of others.entries()) {
        // Cover both ways of configuring bootstrap peers. The first new node lists only the
        // original node, while the second lists all three nodes, as the Helm chart does.
        const joining = {
          name,
          names: [first],
          more: { bootstrapPeers: at === 0 ? [first] : names },
          bucket,
        };
        members.push(await startMember(join(folder, String(at + 1)), joining, opened));
        await until(async () => (await votersOf(leader)).includes(name));
      }
      const whileThree = registering.acknowledged.length;
      await until(async () => registering.acknowledged.length > whileThree + 20);
      const acknowledged = [...registering.acknowledged];
      for (const member of members) {
        expect((await blocksOf(member, acknowledged)).toSorted()).toEqual(acknowledged.toSorted());
      }
      await expectReferralToLeader(members[1]!);

      for (const name of others) {
        await leader.admin.removeNode({ serverId: name, currentTerm: 0xffff_ffff_ffff_ffffn });
        await until(async () => !(await votersOf(leader)).includes(name));
      }
      expect(await votersOf(leader)).toEqual([first]);
      for (const { metastore } of members.slice(1))
        await until(async () => metastore.readinessProblem()?.includes("was removed from the") === true);
      const whileAlone = registering.acknowledged.length;
      await until(async () => registering.acknowledged.length > whileAlone + 20);
      await registering.stop();
      const all = registering.acknowledged;
      expect((await blocksOf(leader, all)).toSorted()).toEqual(all.toSorted());
    },
    TIMEOUT_MS,
  );
});
