import { join } from "node:path";

import { systemClock } from "@hearth/runtime";

import { push, RequestFailedError } from "../durability/client.ts";
import { Ledger, type ProfileKey } from "../durability/ledger.ts";
import { verify } from "../durability/verify.ts";
import { goldenFlags, ServerProcess } from "../../support/server-process.ts";
import { waitUntil } from "../../support/wait-until.ts";
import type { RaftCluster } from "./raft-cluster.ts";

/** The services other than the metastore that are needed to push and query profiles. */
const OTHER_COMPONENTS = "distributor,segment-writer,query-frontend,query-backend";
const SERVICES = 4;
/** How long each client pauses between pushes. */
const PAUSE_MS = 25;
/** How many pushes must be acknowledged in each phase: before, during and after the fault. */
const STEADY = 20;
const PROGRESS_WITHIN_MS = 60_000;
const FOUND_WITHIN_MS = 30_000;
const RETRY_MS = 100;

export interface PushReport {
  readonly violations: readonly string[];
  readonly acknowledgedCount: number;
  readonly errorCount: number;
  /** How long it took after the last push for all profiles to become visible to queries. */
  readonly foundAfterMs: number;
  /**
   * The longest time that any client spent retrying, measured from its first error to its next
   * successful push.
   */
  readonly errorsForMs: number;
  /** The duration of the slowest push that finished after the leader was killed. */
  readonly slowestPushMs: number;
}

/**
 * Kills the metastore leader while clients are pushing profiles, and then checks that queries
 * return every acknowledged profile.
 *
 * @param run - a prefix for the service names of the pushed profiles. It must be unique for each
 *   call.
 */
export async function pushWhileLeaderIsKilled(cluster: RaftCluster, run: string): Promise<PushReport> {
  await using server = await startOtherComponents(cluster, run);
  const services = Array.from({ length: SERVICES }, (_, number) => `${run}-${number}`);
  const clients = new PushClients(server.url, services);
  const running = clients.run();
  try {
    await clients.untilAcknowledged(STEADY);
    const leader = await cluster.leader();
    clients.forgetSlowest();
    await cluster.kill(leader);
    await clients.untilAcknowledged(STEADY);
    await cluster.restart(leader);
    await cluster.untilHealthy();
    await clients.untilAcknowledged(STEADY);
  } finally {
    clients.stop();
    await running;
  }
  const endMs = systemClock.monotonicMs();
  const violations = await untilFound(server.url, clients.ledger);
  return { ...clients.figures, violations, foundAfterMs: systemClock.monotonicMs() - endMs };
}

function startOtherComponents(cluster: RaftCluster, run: string): Promise<ServerProcess> {
  const addresses = cluster.members.map((slot) => cluster.node(slot).rpcAddress);
  const flags = [
    ...goldenFlags,
    `-target=${OTHER_COMPONENTS}`,
    `-metastore.address=${addresses.join(",")}`,
    `-storage.filesystem.dir=${cluster.bucketDir}`,
  ];
  return ServerProcess.start({ dir: join(cluster.dir, run), flags });
}

/**
 * Keeps querying until all profiles are found or time runs out. Segments written while there was no
 * leader can end up in the dead-letter queue, and only become visible once the new leader has
 * processed that queue.
 *
 * @returns the problems found by the last attempt.
 */
async function untilFound(url: string, ledger: Ledger): Promise<readonly string[]> {
  const endMs = systemClock.monotonicMs() + FOUND_WITHIN_MS;
  for (;;) {
    const { offenses, rejections } = await verify(url, ledger);
    const problems = [...offenses, ...rejections];
    if (problems.length === 0 || systemClock.monotonicMs() > endMs) return problems;
    await systemClock.sleep(RETRY_MS);
  }
}

class PushClients {
  readonly #url: string;
  readonly #services: readonly string[];
  readonly ledger = new Ledger();
  #isStopping = false;
  #errorCount = 0;
  #errorsForMs = 0;
  #slowestPushMs = 0;

  constructor(url: string, services: readonly string[]) {
    this.#url = url;
    this.#services = services;
  }

  get figures(): Omit<PushReport, "violations" | "foundAfterMs"> {
    return {
      acknowledgedCount: this.ledger.acknowledgedCount,
      errorCount: this.#errorCount,
      errorsForMs: this.#errorsForMs,
      slowestPushMs: this.#slowestPushMs,
    };
  }

  forgetSlowest(): void {
    this.#slowestPushMs = 0;
  }

  async run(): Promise<void> {
    await Promise.all(this.#services.map((service) => this.#pushSteadily(service)));
  }

  stop(): void {
    this.#isStopping = true;
  }

  async untilAcknowledged(count: number): Promise<void> {
    const goal = this.ledger.acknowledgedCount + count;
    await waitUntil(() => this.ledger.acknowledgedCount >= goal, {
      timeoutMs: PROGRESS_WITHIN_MS,
      what: () => `${goal} pushes are acknowledged, got ${this.ledger.acknowledgedCount}`,
    });
  }

  async #pushSteadily(service: string): Promise<void> {
    while (!this.#isStopping) {
      await this.#pushUntilAcknowledged(this.ledger.send(service));
      await systemClock.sleep(PAUSE_MS);
    }
  }

  /** Pushes a profile, retrying after errors as a real client would. */
  async #pushUntilAcknowledged(key: ProfileKey): Promise<void> {
    let firstErrorMs: number | undefined;
    for (;;) {
      const startMs = systemClock.monotonicMs();
      const isAcknowledged = await this.#tryPush(key);
      const nowMs = systemClock.monotonicMs();
      this.#slowestPushMs = Math.max(this.#slowestPushMs, nowMs - startMs);
      if (!isAcknowledged) firstErrorMs ??= nowMs;
      if (firstErrorMs !== undefined) this.#errorsForMs = Math.max(this.#errorsForMs, nowMs - firstErrorMs);
      if (isAcknowledged || this.#isStopping) return;
      await systemClock.sleep(PAUSE_MS);
    }
  }

  async #tryPush(key: ProfileKey): Promise<boolean> {
    try {
      await push(this.#url, [key]);
      this.ledger.acknowledge(key);
      return true;
    } catch (error) {
      if (!(error instanceof RequestFailedError)) throw error;
      this.#errorCount++;
      return false;
    }
  }
}
