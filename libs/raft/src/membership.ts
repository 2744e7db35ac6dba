import type { NodeId } from "./entry.ts";
import { invariant } from "@hearth/errors";

/**
 * The configuration of a Raft group, which says which nodes vote and which only receive the log
 * (Raft §6).
 *
 * If `outgoing` is not empty, this is a joint configuration. Elections, commits and reads then need
 * both a majority of `voters` and a majority of `outgoing`. All lists are sorted and contain no
 * duplicates.
 */
export interface Membership {
  readonly voters: readonly NodeId[];
  /**
   * The old set of voters during a membership change. The list is empty unless the voters are being
   * changed.
   */
  readonly outgoing: readonly NodeId[];
  /** Nodes that receive the log but do not count toward any majority. */
  readonly learners: readonly NodeId[];
}

/** The voters and learners that the group should have after a membership change. */
export interface MembershipTarget {
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
}

export function isJoint(membership: Membership): boolean {
  return membership.outgoing.length > 0;
}

/**
 * Returns whether `node` is a voter. In a joint configuration, both the old and the new voters
 * count.
 */
export function isVoter(membership: Membership, node: NodeId): boolean {
  return membership.voters.includes(node) || membership.outgoing.includes(node);
}

export function isMember(membership: Membership, node: NodeId): boolean {
  return isVoter(membership, node) || membership.learners.includes(node);
}

/** Returns the sorted IDs of all members, including learners and outgoing voters. */
export function membersOf(membership: Membership): NodeId[] {
  return sortedSet([...membership.voters, ...membership.outgoing, ...membership.learners]);
}

/**
 * Returns the first configuration to append when changing from `current` to `target`. If the voters
 * change, this is a joint configuration. Otherwise, it is the target itself. `current` must not be
 * a joint configuration.
 */
export function firstStep(current: Membership, target: MembershipTarget): Membership {
  const voters = sortedSet(target.voters);
  const learners = sortedSet(target.learners.filter((node) => !voters.includes(node)));
  const isSame = voters.length === current.voters.length && voters.every((node) => isVoter(current, node));
  return { voters, outgoing: isSame ? [] : current.voters, learners };
}

/**
 * Returns the configuration that completes a membership change, by dropping the outgoing voters
 * from the joint configuration.
 */
export function finalStep(joint: Membership): Membership {
  return { ...joint, outgoing: [] };
}

/**
 * Returns whether `next` may directly follow `current` in the log. The voters may change only by
 * way of a joint configuration, which guarantees that the quorums of consecutive configurations
 * overlap.
 */
export function isLegalStep(current: Membership, next: Membership): boolean {
  if (next.voters.length === 0) return false;
  if (isJoint(current)) return !isJoint(next) && isSameSet(next.voters, current.voters);
  if (isJoint(next)) return isSameSet(next.outgoing, current.voters);
  return isSameSet(next.voters, current.voters);
}

/** Encodes a configuration as UTF-8 JSON, for the payload of a membership entry. */
export function encodeMembership({ voters, outgoing, learners }: Membership): Uint8Array {
  return new TextEncoder().encode(JSON.stringify({ voters, outgoing, learners }));
}

/**
 * Decodes the payload of a membership entry. Returns undefined if the payload is not a valid
 * configuration.
 */
export function decodeMembership(bytes: Uint8Array): Membership | undefined {
  try {
    const json = JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes)) as Partial<Membership>;
    const { voters, outgoing, learners } = json;
    const isWhole = isNodeList(voters) && isNodeList(outgoing) && isNodeList(learners);
    return isWhole ? { voters, outgoing, learners } : undefined;
  } catch {
    return undefined;
  }
}

interface IndexedMembership {
  readonly index: number;
  readonly membership: Membership;
}

/**
 * Tracks the membership configurations in the log. The latest configuration is always in effect,
 * even if it is not committed yet. If its entry is truncated from the log, the previous
 * configuration applies again (Raft §6).
 */
export class MembershipLog {
  /**
   * The configurations, sorted by log index. The first element is the configuration at the start of
   * the log, which comes from a snapshot or from the initial bootstrap.
   */
  #placed: IndexedMembership[];

  constructor(index: number, membership: Membership) {
    this.#placed = [{ index, membership }];
  }

  get current(): Membership {
    return this.#placed.at(-1)!.membership;
  }

  /** Index of the entry that contains the current configuration. */
  get currentIndex(): number {
    return this.#placed.at(-1)!.index;
  }

  push(index: number, membership: Membership): void {
    invariant(index > this.currentIndex, `configurations must be added in log order: index=${index}`);
    this.#placed.push({ index, membership });
  }

  /**
   * Removes all configurations at or after `index`.
   *
   * @returns whether the current configuration changed.
   */
  truncateFrom(index: number): boolean {
    const count = this.#placed.length;
    while (this.#placed.length > 1 && this.currentIndex >= index) this.#placed.pop();
    return this.#placed.length < count;
  }

  /** Returns the configuration that is in effect as of entry `index`. */
  at(index: number): Membership {
    return (this.#placed.findLast((placed) => placed.index <= index) ?? this.#placed[0]!).membership;
  }

  /** Drops the configurations that were superseded at or before `index`. */
  compactTo(index: number): void {
    const keepFrom = this.#placed.findLastIndex((placed) => placed.index <= index);
    if (keepFrom > 0) this.#placed = this.#placed.slice(keepFrom);
  }

  reset(index: number, membership: Membership): void {
    this.#placed = [{ index, membership }];
  }
}

/**
 * Returns whether `value` is a sorted list of unique node IDs. We must reject duplicates because
 * `isSameSet` relies on the lengths of the lists.
 */
function isNodeList(value: unknown): value is NodeId[] {
  const isNext = (node: unknown, at: number, nodes: readonly unknown[]): boolean =>
    typeof node === "string" && (at === 0 || (nodes[at - 1] as NodeId) < node);
  return Array.isArray(value) && value.every((node, at, nodes) => isNext(node, at, nodes));
}

function isSameSet(a: readonly NodeId[], b: readonly NodeId[]): boolean {
  return a.length === b.length && a.every((node) => b.includes(node));
}

function sortedSet(nodes: readonly NodeId[]): NodeId[] {
  return [...new Set(nodes)].toSorted();
}
