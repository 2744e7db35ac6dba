import { readPackedBlocks } from "@hearth/block";
import {
  defaultPoolSettings,
  GroupTransport,
  metastoreClients,
  parseTarget,
  ServicePool,
  type MetastoreClients,
} from "@hearth/rpc/clients";
import { seededRandom, systemClock, systemRandom, UlidFactory, type Random } from "@hearth/runtime";
import { noopLogger } from "@hearth/telemetry";

import { waitUntil } from "../../support/wait-until.ts";
import { blockMeta, START_MS } from "./blocks.ts";
import type { History, Read, Registration } from "./history.ts";

const WRITERS = 4;
/**
 * The number of readers that may use any node in the group. Each node also gets one extra reader
 * that is pinned to it.
 */
const READERS = 1;
const OPERATION_TIMEOUT_MS = 15_000;
/**
 * The timeout for reads that are pinned to one node. It is shorter than the usual timeout, because
 * the node may be down or isolated and never respond.
 */
const SINGLE_NODE_READ_TIMEOUT_MS = 2_000;
/** The maximum pause between a client's consecutive writes. */
const MAX_WRITE_PAUSE_MS = 50;
const MAX_READ_PAUSE_MS = 250;
const PROGRESS_WITHIN_MS = 60_000;

/**
 * Generates block IDs from the current time. If an ID is more than an hour old, the metastore
 * checks that the block's object exists before registering the block. That check would fail,
 * because these tests never write the objects.
 */
const ulids = new UlidFactory({ clock: systemClock, random: systemRandom });

export interface FailedOperation {
  readonly what: "write" | "read";
  readonly startMs: number;
  readonly endMs: number;
  readonly reason: string;
}

/**
 * A set of concurrent clients that register and read one tenant's blocks. Each client performs one
 * operation at a time until the load is stopped.
 */
export class Load implements AsyncDisposable {
  readonly #tenant: string;
  readonly #random: Random;
  readonly #pools: ServicePool[] = [];
  readonly #registrations: Registration[] = [];
  readonly #reads: Read[] = [];
  readonly #failures: FailedOperation[] = [];
  readonly #acknowledgedMs: number[] = [];
  #clients: Promise<unknown> = Promise.resolve();
  #isStopping = false;

  /**
   * Connects the clients and starts generating load.
   *
   * @param addresses - every address at which a metastore node may be running.
   */
  static async start(addresses: readonly string[], tenant: string, seed: number): Promise<Load> {
    const load = new Load(tenant, seededRandom(seed));
    const connect = (count: number): Promise<MetastoreClients[]> =>
      Promise.all(Array.from({ length: count }, () => load.#connect(addresses)));
    const [writing, reading] = [await connect(WRITERS), await connect(READERS)];
    const asking = await Promise.all(addresses.map((address) => load.#connect([address])));
    load.#clients = Promise.all([
      ...writing.map((clients) => load.#untilStopped(() => load.#write(clients), MAX_WRITE_PAUSE_MS)),
      ...reading.map((clients) => load.#untilStopped(() => load.#read(clients), MAX_READ_PAUSE_MS)),
      ...asking.map((clients) => load.#untilStopped(() => load.#tryRead(clients), MAX_READ_PAUSE_MS)),
    ]);
    return load;
  }

  private constructor(tenant: string, random: Random) {
    this.#tenant = tenant;
    this.#random = random;
  }

  get history(): History {
    return { registrations: this.#registrations, reads: this.#reads };
  }

  get failures(): readonly FailedOperation[] {
    return this.#failures;
  }

  /** The times at which writes were acknowledged, in ascending order. */
  get acknowledgedMs(): readonly number[] {
    return this.#acknowledgedMs;
  }

  /**
   * Waits until `count` new writes have been acknowledged. Writes that started before this call do
   * not count.
   */
  async untilAcknowledged(count: number): Promise<void> {
    const nowMs = systemClock.monotonicMs();
    const first = this.#registrations.length;
    let seen = 0;
    const isEnough = (): boolean => {
      const since = this.#registrations.slice(first);
      seen = since.filter(({ startMs, endMs }) => startMs >= nowMs && endMs !== undefined).length;
      return seen >= count;
    };
    await waitUntil(isEnough, {
      timeoutMs: PROGRESS_WITHIN_MS,
      what: () =>
        `${count} writes are acknowledged, got ${seen}: ${JSON.stringify(this.#failures.slice(-3))}`,
    });
  }

  /**
   * Stops the clients, waits for their in-flight operations to finish, and closes their
   * connections.
   */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#clients;
    await Promise.all(this.#pools.map((pool) => pool[Symbol.asyncDispose]()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** Creates a client with its own connection pool, as if it were running in a separate process. */
  async #connect(addresses: readonly string[]): Promise<MetastoreClients> {
    const deps = { clock: systemClock, random: systemRandom, logger: noopLogger };
    const pool = new ServicePool(parseTarget(addresses.join(",")), defaultPoolSettings, deps);
    await pool.start();
    this.#pools.push(pool);
    return metastoreClients(new GroupTransport(pool, deps));
  }

  async #untilStopped(operation: () => Promise<void>, maxPauseMs: number): Promise<void> {
    while (!this.#isStopping) {
      await operation();
      await systemClock.sleep(this.#random.next() * maxPauseMs);
    }
  }

  async #write({ index }: MetastoreClients): Promise<void> {
    const block = ulids.next();
    const request = { packedBlocks: [blockMeta(block, this.#tenant)] };
    const startMs = systemClock.monotonicMs();
    const response = await this.#attempt("write", startMs, () =>
      index.addBlocks(request, { timeoutMs: OPERATION_TIMEOUT_MS }),
    );
    const endMs = systemClock.monotonicMs();
    const isAcknowledged = response !== undefined && response.rejections.length === 0;
    if (response && !isAcknowledged) {
      this.#failures.push({
        what: "write",
        startMs,
        endMs,
        reason: response.rejections[0]?.reason ?? "rejected",
      });
    }
    this.#registrations.push({ block, startMs, endMs: isAcknowledged ? endMs : undefined });
    if (isAcknowledged) this.#acknowledgedMs.push(endMs);
  }

  async #read({ metadataQuery }: MetastoreClients): Promise<void> {
    const startMs = systemClock.monotonicMs();
    const blocks = await this.#attempt("read", startMs, () =>
      readTenant(metadataQuery, this.#tenant, OPERATION_TIMEOUT_MS),
    );
    if (blocks) this.#reads.push({ startMs, endMs: systemClock.monotonicMs(), blocks });
  }

  /**
   * Reads from one specific node. Failures are ignored, but a successful read is added to the
   * history and checked for linearizability.
   */
  async #tryRead({ metadataQuery }: MetastoreClients): Promise<void> {
    const startMs = systemClock.monotonicMs();
    try {
      const blocks = await readTenant(metadataQuery, this.#tenant, SINGLE_NODE_READ_TIMEOUT_MS);
      this.#reads.push({ startMs, endMs: systemClock.monotonicMs(), blocks });
    } catch {
      // Ignore the error, since this node may be down or isolated.
    }
  }

  async #attempt<T>(
    what: FailedOperation["what"],
    startMs: number,
    call: () => Promise<T>,
  ): Promise<T | undefined> {
    try {
      return await call();
    } catch (error) {
      const endMs = systemClock.monotonicMs();
      this.#failures.push({ what, startMs, endMs, reason: String(error) });
      return undefined;
    }
  }
}

/** Queries the metastore for the IDs of all of a tenant's blocks. */
export async function readTenant(
  client: MetastoreClients["metadataQuery"],
  tenant: string,
  timeoutMs: number,
): Promise<string[]> {
  const { packedBlocks } = await client.queryMetadata(
    { tenants: [tenant], startTimeMs: BigInt(START_MS), endTimeMs: BigInt(START_MS + 1_000), matchers: [] },
    { timeoutMs },
  );
  return Array.from(readPackedBlocks(packedBlocks), ({ id }) => id);
}
