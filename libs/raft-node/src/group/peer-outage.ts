/**
 * A rollout replaces one node at a time, and waits for it to become ready. If most nodes are down,
 * for example because of a wrong secret, the first corrected node never gets a leader, and the
 * correction never reaches the others. Such a node therefore reports itself as healthy, although it
 * has no leader.
 *
 * It must not do so if the fault may be its own, because the rollout would then take a working
 * group down. So it needs proof that the group does not work. A timeout is no proof, because this
 * node's own network could have caused it.
 */
import { NodeState } from "@hearth/proto/hearth/raft/v1";
import type { Clock } from "@hearth/runtime";

import type { MembershipClient } from "./membership-rpc.ts";

/** The result of asking another node for its status. */
export type ProbeResult =
  /** The node knows a leader. */
  | "led"
  /** The node runs, and waits for a leader. */
  | "waiting"
  /** The node is corrupt, its port is closed, or its name does not exist. */
  | "down"
  /** The node is still opening its files, or did not respond for a reason that may be ours. */
  | "unknown";

export interface GroupProbeResults {
  /** The result of asking ourselves by name, which also shows whether we can resolve names. */
  readonly self: ProbeResult;
  readonly otherVoters: readonly ProbeResult[];
}

export interface PeerOutageDeps {
  readonly clock: Pick<Clock, "monotonicMs" | "sleep">;
  /** Whether this node knows a leader. While it does, no other node is asked. */
  readonly hasLeader: () => boolean;
  readonly probe: () => Promise<GroupProbeResults>;
}

/** The errors which show that nothing runs at an address, as opposed to that we cannot reach it. */
const ABSENT = new Set(["ECONNREFUSED", "ENOTFOUND"]);
const PROBE_EVERY_MS = 1_000;
/** Nodes that can form a majority elect a leader within this time. */
const ELECTION_MS = 10_000;

/** Watches whether this node lacks a leader only because other nodes are down. */
export class PeerOutage {
  readonly #deps: PeerOutageDeps;
  /** When the outage was first seen, or undefined if the latest check did not prove one. */
  #sinceMs: number | undefined;

  constructor(deps: PeerOutageDeps) {
    this.#deps = deps;
  }

  get isProven(): boolean {
    const { clock, hasLeader } = this.#deps;
    return this.#sinceMs !== undefined && clock.monotonicMs() - this.#sinceMs >= ELECTION_MS && !hasLeader();
  }

  /**
   * Probes the voters periodically while this node has no leader, to keep `isProven` up to date.
   *
   * @throws the abort reason when `stop` is aborted. The promise never resolves.
   */
  async watchUntil(stop: AbortSignal): Promise<void> {
    const { clock, hasLeader, probe } = this.#deps;
    for (;;) {
      await clock.sleep(PROBE_EVERY_MS, stop);
      const isOutage = !hasLeader() && provesOutage(await probe());
      this.#sinceMs = isOutage ? (this.#sinceMs ?? clock.monotonicMs()) : undefined;
    }
  }
}

/** Asks the node at `name` (`host:port`) for its status. Never throws. */
export async function probePeer(client: MembershipClient, name: string): Promise<ProbeResult> {
  try {
    const { state, leaderId } = await client.call(name, (node) => node.getStatus({}));
    if (state === NodeState.CORRUPT) return "down";
    return leaderId === "" ? "waiting" : "led";
  } catch (error) {
    return isAbsent(error) ? "down" : "unknown";
  }
}

function isAbsent(error: unknown): boolean {
  if (typeof error !== "object" || error === null) return false;
  const { code = "", cause } = error as NodeJS.ErrnoException;
  return ABSENT.has(code) || isAbsent(cause);
}

function provesOutage({ self, otherVoters }: GroupProbeResults): boolean {
  const unknownCount = otherVoters.filter((probe) => probe === "unknown").length;
  const mayHaveQuorum = unknownCount > (otherVoters.length + 1) / 2;
  return self === "waiting" && otherVoters.includes("down") && !otherVoters.includes("led") && !mayHaveQuorum;
}
