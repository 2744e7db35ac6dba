import { DomainError, NotLeaderError } from "@hearth/errors";
import type { Clock, Random } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";

import { firstIdentity, NONCE_BYTES, nonceOf, type Identity } from "../replicated-log/identity.ts";
import { mayCampaign, planFirstBoot } from "./plan-first-boot.ts";
import type { MembershipClient } from "./membership-rpc.ts";

const RETRY_MS = 300;
/**
 * While waiting for peers, we log a message each time this many attempts have been made. This works
 * out to about one message every 10 seconds.
 */
const LOG_EVERY = 33;

export interface FirstBootDeps {
  readonly client: MembershipClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export interface FirstBootSettings {
  readonly clusterName: string;
  readonly nodeName: string;
  /** Names of the initial members of the cluster. */
  readonly initialPeers: readonly string[];
}

/**
 * Determines the identity of a node that starts with an empty disk. The node either becomes a
 * founding member of a new cluster or joins an existing cluster. It polls its peers until their
 * responses show which case applies.
 *
 * @throws the abort reason if `signal` is aborted.
 */
export async function decideFirstIdentity(
  { client, clock, random, logger }: FirstBootDeps,
  settings: FirstBootSettings,
  signal: AbortSignal,
): Promise<Identity> {
  const { clusterName: name, nodeName, initialPeers: peers } = settings;
  const others = peers.filter((peer) => peer !== nodeName);
  const founder = peers.find((peer) => peer === nodeName);
  for (let attempt = 0; ; attempt++) {
    const plan = planFirstBoot(await client.statesOf(others), founder);
    if (plan.type === "begin") {
      const nonce = plan.clusterId
        ? nonceOf(plan.clusterId)
        : Buffer.from(random.fill(new Uint8Array(NONCE_BYTES))).toString("hex");
      return firstIdentity({ name, peers, nodeName, nonce });
    }
    if (plan.type === "join") {
      const identity = await tryJoin(client, others, nodeName);
      if (typeof identity === "object") return identity;
      if (attempt % LOG_EVERY === 0) logger.info("waiting to join the metastore group", { reason: identity });
    } else if (attempt % LOG_EVERY === 0) {
      logger.info("waiting for peers to form a new metastore group", { missing: plan.missing.join(",") });
    }
    await clock.sleep(RETRY_MS, signal);
  }
}

/**
 * Waits until all peers have created their initial state. Elections must not start before then,
 * because a starting peer treats the cluster as new only if no node has voted yet.
 */
export async function waitForPeersToBootstrap(
  { client, clock, logger }: FirstBootDeps,
  { nodeName, initialPeers }: FirstBootSettings,
  signal: AbortSignal,
): Promise<void> {
  const others = initialPeers.filter((peer) => peer !== nodeName);
  for (let attempt = 0; !mayCampaign(await client.statesOf(others)); attempt++) {
    if (attempt % LOG_EVERY === 0) logger.info("waiting until all peers have started", {});
    await clock.sleep(RETRY_MS, signal);
  }
}

/**
 * Asks the peers, one at a time, to add this node to the group. Returns the assigned identity, or
 * the last error message if every attempt failed.
 */
async function tryJoin(
  client: MembershipClient,
  others: readonly string[],
  name: string,
): Promise<Identity | string> {
  let reason = "no node responds";
  const tried = new Set<string>();
  for (let next = others[0]; next !== undefined;) {
    const peer = next;
    tried.add(peer);
    try {
      const { clusterId, nodeId } = await client.call(peer, (node) => node.join({ name }));
      return { clusterId, nodeId };
    } catch (error) {
      reason = error instanceof DomainError ? error.message : String(error);
      const named = error instanceof NotLeaderError ? error.leader?.address : undefined;
      next = [named, ...others].find((other) => other !== undefined && !tried.has(other));
    }
  }
  return reason;
}
