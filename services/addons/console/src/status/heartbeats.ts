import { create } from "@bufbuild/protobuf";
import { createClient, type Transport } from "@connectrpc/connect";
import {
  LastHeartbeatSchema,
  ProcessService,
  type HeartbeatRequest,
  type LastHeartbeat,
} from "@hearth/proto/hearth/process/v1";
import type { Process } from "@hearth/proto/hearth/v1";
import { untilAborted, type Clock } from "@hearth/runtime";
import type { ReadinessScope } from "@hearth/server";

const INTERVAL_MS = 5000;
/** A process counts as unreachable when its last heartbeat is older than this. */
export const UNREACHABLE_AFTER_MS = 4 * INTERVAL_MS;
/**
 * A process that sends no heartbeat for this long is no longer listed, because it may have crashed
 * and been replaced by a process with another name.
 */
const FORGET_AFTER_MS = 5 * 60_000;
/**
 * For this long after somebody has listed the processes, we respond to heartbeats with `isWatched`.
 * Only then do the senders include their dependencies' readiness in a heartbeat, because checking
 * the bucket costs a request.
 */
const WATCHED_FOR_MS = 30_000;
const MAX_SENDERS = 1000;
/**
 * The timeout for the final heartbeat. It is short so that a hung metastore can't delay shutdown.
 */
const FINAL_TIMEOUT_MS = 250;

/** Another process of the installation, or this one, and a transport for calling it. */
export interface Member {
  readonly address: string;
  readonly transport: Transport;
}

/** The last heartbeat of each process, and whether every process has had time to send one. */
export interface HeartbeatSenders {
  readonly heard: readonly Entry[];
  readonly isComplete: boolean;
}

interface Entry {
  readonly process: Process;
  readonly isStopping: boolean;
  /** The newest block format that the sender and the query backends that it calls can read. */
  readonly blockFormat: number;
  readonly receivedMs: number;
}

/** Keeps the last heartbeat of each sender in memory. Nothing here is replicated or stored. */
export class HeartbeatTable {
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** The heartbeats by process name, oldest first. */
  readonly #entries = new Map<string, Entry>();
  readonly #startedMs: number;
  #readMs = -Infinity;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
    this.#startedMs = clock.monotonicMs();
  }

  record({ process, isStopping, blockFormat }: HeartbeatRequest): { isWatched: boolean } {
    const receivedMs = this.#clock.monotonicMs();
    if (process) {
      this.#entries.delete(process.name);
      this.#entries.set(process.name, { process, isStopping, blockFormat, receivedMs });
    }
    this.#trim(receivedMs);
    return { isWatched: receivedMs - this.#readMs < WATCHED_FOR_MS };
  }

  read(): LastHeartbeat[] {
    this.#readMs = this.#clock.monotonicMs();
    this.#trim(this.#readMs);
    return Array.from(this.#entries.values(), ({ process, isStopping, receivedMs }) =>
      create(LastHeartbeatSchema, { process, isStopping, ageMs: Math.round(this.#readMs - receivedMs) }),
    );
  }

  /** Unlike {@link read}, this does not make the senders check their dependencies. */
  senders(): HeartbeatSenders {
    const nowMs = this.#clock.monotonicMs();
    this.#trim(nowMs);
    return { heard: [...this.#entries.values()], isComplete: nowMs - this.#startedMs > UNREACHABLE_AFTER_MS };
  }

  #trim(nowMs: number): void {
    for (const [name, { receivedMs }] of this.#entries) {
      if (this.#entries.size <= MAX_SENDERS && nowMs - receivedMs < FORGET_AFTER_MS) return;
      this.#entries.delete(name);
    }
  }
}

export interface HeartbeatDeps {
  readonly metastores: () => readonly Pick<Member, "transport">[];
  readonly blockFormat: (signal: AbortSignal) => Promise<number>;
  readonly describe: (scope: ReadinessScope) => Promise<Process>;
  readonly clock: Pick<Clock, "sleep">;
}

/** Sends heartbeats to every metastore node, and tells the nodes when this process stops. */
export async function sendHeartbeatsUntil(
  { metastores, describe, blockFormat, clock }: HeartbeatDeps,
  stop: AbortSignal,
): Promise<void> {
  const clients = () => metastores().map(({ transport }) => createClient(ProcessService, transport));
  try {
    for (let isWatched = false; ;) {
      const process: Process = await untilAborted(describe(isWatched ? "all" : "process"), stop);
      const heartbeat = { process, blockFormat: await blockFormat(stop) };
      const options = { timeoutMs: INTERVAL_MS, signal: stop };
      const results = await Promise.allSettled(
        clients().map((client) => client.heartbeat(heartbeat, options)),
      );
      isWatched = results.some((result) => result.status === "fulfilled" && result.value.isWatched);
      await clock.sleep(INTERVAL_MS, stop);
    }
  } finally {
    const last = { process: await describe("process"), isStopping: true };
    await Promise.allSettled(
      clients().map((client) => client.heartbeat(last, { timeoutMs: FINAL_TIMEOUT_MS })),
    );
  }
}
