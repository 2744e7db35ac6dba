import { clockOfBlocks } from "./blocks.ts";
import { mkdtemp, rm } from "node:fs/promises";
import { freePorts } from "@hearth/testing";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { createClient, type Client } from "@connectrpc/connect";
import { defaultsOf } from "@hearth/config";
import { METASTORE_OWNER_KEY, type ObjectStore } from "@hearth/object-store";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { IndexService } from "@hearth/proto/hearth/metastore/v1";
import { RaftNodeService, type NodeInfo } from "@hearth/proto/raft_node";
import { inProcessTransport, requestMetrics } from "@hearth/rpc";
import { type Clock, systemClock, systemRandom } from "@hearth/runtime";
import { readTlsFiles } from "@hearth/server";
import { type Logger, MetricRegistry, noopLogger } from "@hearth/telemetry";

import { MetastoreService, metastoreSettings, type MetastoreSettings } from "../../src/index.ts";

const LOOK_MS = 10;

/** A metastore node together with a client for its admin API. */
export interface GroupMember {
  /** The node's name, which is the `host:port` address that its peers connect to. */
  readonly name: string;
  readonly metastore: MetastoreService;
  readonly admin: Client<typeof RaftNodeService>;
  readonly registry: MetricRegistry;
}

/** A group of metastore nodes in one process, on real disks and sockets. */
export class MetastoreGroup implements AsyncDisposable {
  readonly #folder: string;
  readonly #opened: AsyncDisposableStack;
  readonly members: readonly GroupMember[];

  /**
   * Starts a group of `count` nodes that share one bucket.
   *
   * @param more - additional settings to apply to every node.
   */
  static async start(
    count: number,
    more: Partial<MetastoreSettings> = {},
    bucket: ObjectStore = newBucket(),
  ): Promise<MetastoreGroup> {
    const folder = await mkdtemp(join(tmpdir(), "metastore-group-"));
    const names = (await freePorts(count)).map((port) => `127.0.0.1:${port}`);
    const opened = new AsyncDisposableStack();
    const members = await Promise.all(
      names.map((name, at) => startMember(join(folder, String(at)), { name, names, more, bucket }, opened)),
    );
    return new MetastoreGroup(folder, opened, members);
  }

  private constructor(folder: string, opened: AsyncDisposableStack, members: readonly GroupMember[]) {
    this.#folder = folder;
    this.#opened = opened;
    this.members = members;
  }

  /** Waits until all nodes agree on the leader and the term, and every node has become a voter. */
  async settled(): Promise<{ leader: GroupMember; followers: GroupMember[]; term: bigint }> {
    const count = this.members.length;
    for (;;) {
      const infos = await this.infos();
      const [info] = infos;
      const leader = this.members.find(({ name }) => info && info.leaderId.startsWith(`${name}/`));
      const agree = infos.every(
        ({ leaderId, currentTerm, peers }) =>
          leaderId === info?.leaderId && currentTerm === info.currentTerm && voterCount(peers) === count,
      );
      if (leader && info && agree) {
        const followers = this.members.filter((member) => member !== leader);
        return { leader, followers, term: info.currentTerm };
      }
      await systemClock.sleep(LOOK_MS);
    }
  }

  async infos(): Promise<NodeInfo[]> {
    const responses = await Promise.all(this.members.map(({ admin }) => admin.nodeInfo({})));
    return responses.map(({ node }) => node!);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#opened.disposeAsync();
    await rm(this.#folder, { recursive: true, force: true });
  }
}

function voterCount(peers: NodeInfo["peers"]): number {
  return peers.filter(({ suffrage }) => suffrage === "Voter").length;
}

export interface MemberOptions {
  readonly name: string;
  /**
   * The names of the bootstrap peers, which the node contacts when it starts for the first time.
   */
  readonly names: readonly string[];
  /** Settings that override the test defaults. */
  readonly more?: Partial<MetastoreSettings>;
}

/**
 * Creates an in-memory bucket. Pass the same bucket to every node in a group, because the nodes
 * form a single metastore that owns the bucket.
 */
export function newBucket(): ObjectStore {
  return new MemoryObjectStore({ clock: systemClock });
}

/** Returns whether a metastore has claimed the bucket by writing an owner record. */
export async function hasOwner(bucket: ObjectStore): Promise<boolean> {
  const { signal } = new AbortController();
  return await bucket.head(METASTORE_OWNER_KEY, signal).then(
    () => true,
    () => false,
  );
}

export function memberSettings(folder: string, { name, names, more = {} }: MemberOptions): MetastoreSettings {
  return {
    ...defaultsOf(metastoreSettings),
    raftDir: folder,
    snapshotsDir: folder,
    serverId: name,
    bootstrapPeers: names.length > 1 ? [...names] : [],
    minReadyDurationMs: 0,
    takeoverWaitMs: 0,
    ...more,
  };
}

export async function startMember(
  folder: string,
  {
    bucket,
    clock = clockOfBlocks,
    logger = noopLogger,
    ...options
  }: MemberOptions & { readonly bucket: ObjectStore; readonly clock?: Clock; readonly logger?: Logger },
  opened: AsyncDisposableStack,
): Promise<GroupMember> {
  const { name } = options;
  const settings = memberSettings(folder, options);
  const { tlsCaPath: caPath, tlsCertPath: certPath, tlsKeyPath: keyPath } = settings;
  const registry = new MetricRegistry();
  const metastore = new MetastoreService(settings, {
    peerTls: caPath === "" ? undefined : await readTlsFiles({ caPath, certPath, keyPath }, "-tls"),
    objectStore: bucket,
    clock,
    random: systemRandom,
    registry,
    requestMetrics: requestMetrics(new MetricRegistry()),
    logger,
    retentionMsOf: () => 0,
    downsamplingAgesMsOf: () => ({}),
    overriddenTenants: () => [],
    build: { version: "1.2.3", revision: "abc" },
    onFatal: (problem) => {
      throw new Error(problem);
    },
  });
  opened.use(metastore);
  await metastore.start();
  const transport = inProcessTransport(metastore.services, []);
  return { name, metastore, registry, admin: createClient(RaftNodeService, transport) };
}

export async function until(condition: () => Promise<boolean>): Promise<void> {
  while (!(await condition())) await systemClock.sleep(LOOK_MS);
}

/** Asks the given node for the names of the group's voters. */
export async function votersOf({ admin }: GroupMember): Promise<string[]> {
  const { node } = await admin.nodeInfo({});
  return (node?.peers ?? [])
    .filter(({ suffrage }) => suffrage === "Voter")
    .map(({ serverId }) => serverId.slice(0, serverId.indexOf("/")));
}

/** Looks up blocks on the given node and returns the IDs of the blocks that were found. */
export async function blocksOf({ metastore }: GroupMember, ids: readonly string[]): Promise<string[]> {
  const index = createClient(IndexService, inProcessTransport(metastore.services, []));
  const { blocks } = await index.getBlocks({ ids: [...ids] });
  return blocks.map(({ id }) => id);
}
