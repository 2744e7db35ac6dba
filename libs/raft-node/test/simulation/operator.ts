import { isJoint, isMember, nameOf, type MembershipTarget } from "@hearth/raft";

import type { Cluster } from "./cluster.ts";
import type { Member } from "./member.ts";

const POLL_MS = 300;
const RESTART_MS = 3_500;
/** The maximum number of entries by which a learner can lag and still be promoted to voter. */
const MAX_LAG = 1_024;
/**
 * The probability that a second operator tries to revert a membership change right away, without
 * waiting for it to finish.
 */
const REVERT_RATE = 0.3;
const REVERT_WITHIN_MS = 20;

interface Replacement {
  readonly old: string;
  readonly fresh: string;
  wasCutWhenPromoted: boolean;
}

/**
 * Simulates a human operator who manages the cluster. The operator replaces each node that has lost
 * its disk with a new incarnation, and occasionally makes other membership changes. It works on one
 * change at a time, retrying until that change is complete.
 */
export class Operator {
  readonly #cluster: Cluster;
  readonly #retired = new Set<string>();
  #replacement: Replacement | undefined;
  /** The IDs of the members whose disks have been wiped. */
  readonly #wiped = new Set<string>();
  #target: MembershipTarget | undefined;
  readonly #incarnations = new Map<string, number>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#later();
  }

  /**
   * Returns whether a member has been replaced or wiped, in which case it must never be restarted.
   */
  isRetired(member: Member): boolean {
    return this.#retired.has(member.id) || this.#wiped.has(member.id);
  }

  get isBusy(): boolean {
    return this.#replacement !== undefined || this.#target !== undefined;
  }

  /** Called when the member's disk was wiped. */
  wiped(member: Member): void {
    this.#wiped.add(member.id);
  }

  replaceSomebody(): void {
    const { leader, streams } = this.#cluster;
    const voters = leader?.node?.membership.voters ?? [];
    if (!this.isBusy && voters.length >= 3) this.#beginReplacement(streams.faults.pick(voters));
  }

  removeLeader(): void {
    const { leader } = this.#cluster;
    const membership = leader?.node?.membership;
    if (this.#hasHarmed(membership?.voters)) return;
    if (this.isBusy || !leader || !membership || membership.voters.length < 4) {
      if (leader && !this.isBusy && (membership?.voters.length ?? 0) === 3) this.#beginReplacement(leader.id);
      return;
    }
    this.#target = {
      voters: membership.voters.filter((id) => id !== leader.id),
      learners: membership.learners,
    };
  }

  /**
   * Starts a random change to the size of the group. This either brings former voters back, or
   * removes some of the current voters while keeping at least two.
   */
  shrinkOrGrow(): void {
    const { leader, streams, running } = this.#cluster;
    const membership = leader?.node?.membership;
    if (this.isBusy || !membership || isJoint(membership) || this.#hasHarmed(membership.voters)) return;
    const { voters, learners } = membership;
    const outside = running.filter((member) => !isMember(membership, member.id) && !this.isRetired(member));
    if (outside.length > 0 || learners.length > 0) {
      const fresh = streams.faults
        .shuffled(outside)
        .slice(0, streams.faults.integer(1, Math.max(1, outside.length)))
        .map(({ id }) => id);
      this.#target =
        learners.length > 0
          ? { voters: [...voters, ...learners], learners: [] }
          : { voters, learners: fresh };
    } else if (voters.length > 3) {
      const order = streams.faults.shuffled([...voters]);
      const kept = new Set(order.slice(0, streams.faults.integer(2, voters.length - 1)));
      this.#target = { voters: voters.filter((id) => kept.has(id)), learners };
    }
  }

  /**
   * Describes the membership change in progress. The description is included in the error message
   * if the cluster fails to settle at the end of a run.
   */
  describe(): string {
    return JSON.stringify({
      replacement: this.#replacement,
      target: this.#target,
      retired: [...this.#retired].slice(-4),
      wiped: [...this.#wiped].slice(-4),
    });
  }

  /** Whether all voters are up and no membership change is pending. */
  get isDone(): boolean {
    const membership = this.#cluster.leader?.node?.membership;
    if (this.isBusy || !membership || isJoint(membership)) return false;
    return membership.voters.every((id) => this.#cluster.member(id)?.state === "up");
  }

  #later(): void {
    const { queue, streams } = this.#cluster;
    queue.after(streams.ops.between(POLL_MS / 2, POLL_MS * 1.5), () => {
      this.#look();
      this.#later();
    });
  }

  #look(): void {
    this.#restartEnded();
    if (!this.#replacement && !this.#target) this.#findLost();
    if (this.#replacement) this.#advanceReplacement(this.#replacement);
    else if (this.#target) this.#advanceTarget(this.#target);
  }

  /** Restarts nodes that shut themselves down after a disk failure. */
  #restartEnded(): void {
    const { members, queue } = this.#cluster;
    for (const member of members) {
      const isEnded = member.state === "down" && queue.nowMs - member.downSinceMs > RESTART_MS;
      if (isEnded && !this.isRetired(member)) member.boot();
    }
  }

  #findLost(): void {
    const { leader } = this.#cluster;
    const membership = leader?.node?.membership;
    if (!membership) return;
    const lost = [...membership.voters, ...membership.learners].find((id) => this.#isLost(id));
    if (lost !== undefined) this.#beginReplacement(lost);
  }

  /**
   * Returns whether any of the voters has been lost or has a corrupt disk. While that is the case,
   * the operator must not remove another voter.
   */
  #hasHarmed(voters: readonly string[] = []): boolean {
    return voters.some((id) => this.#isLost(id) || this.#cluster.member(id)?.isHarmed === true);
  }

  #isLost(id: string): boolean {
    const member = this.#cluster.member(id);
    // Count retired nodes as lost too. They can reappear in the group if a later leader revives an
    // abandoned membership change.
    return this.#wiped.has(id) || this.#retired.has(id) || member?.state === "corrupt";
  }

  #beginReplacement(old: string): void {
    const name = nameOf(old);
    const incarnation = (this.#incarnations.get(name) ?? 0) + 1;
    this.#incarnations.set(name, incarnation);
    const fresh = `${name}/${incarnation}`;
    this.#replacement = { old, fresh, wasCutWhenPromoted: false };
    // The new incarnation runs on the same machine as the old one. If the old incarnation has lost
    // its disk, stop it before starting its replacement.
    if (this.#isLost(old)) this.#retire(old);
    this.#cluster.addMember(fresh).boot();
  }

  #advanceReplacement(replacement: Replacement): void {
    const { leader, seen, cuts } = this.#cluster;
    const { old, fresh } = replacement;
    const fresher = this.#cluster.member(fresh);
    if (fresher?.state === "down" && !this.isRetired(fresher)) fresher.boot();
    if (fresher?.state === "corrupt" || (fresher && this.#wiped.has(fresh))) {
      // The replacement node has lost its data too, so abandon this attempt. If the node has
      // already joined as a learner, it is removed from the group first.
      this.#giveUp(replacement);
      return;
    }
    const node = leader?.node;
    if (!node || !node.isMembershipCommitted || isJoint(node.membership)) return;
    const { voters, learners } = node.membership;
    if (voters.includes(fresh) && !voters.includes(old)) {
      if (this.#wiped.has(old) || this.#isLost(old)) seen.note("wiped node replaced");
      if (replacement.wasCutWhenPromoted) seen.note("learner promoted during a partition");
      this.#retire(old);
      this.#replacement = undefined;
      return;
    }
    if (!learners.includes(fresh)) {
      this.#change({ voters, learners: [...learners.filter((id) => id !== old), fresh] });
      return;
    }
    const peer = node.peers.find((candidate) => candidate.node === fresh);
    if (!peer?.isActive || peer.matchIndex < node.status().commit - MAX_LAG) return;
    const swapped = [...voters.filter((id) => id !== old), fresh];
    if (!this.#change({ voters: swapped, learners: learners.filter((id) => id !== fresh) })) return;
    replacement.wasCutWhenPromoted = cuts.size > 0;
  }

  #giveUp({ old, fresh }: Replacement): void {
    const node = this.#cluster.leader?.node;
    if (!node || !node.isMembershipCommitted || isJoint(node.membership)) return;
    const { voters, learners } = node.membership;
    if (voters.includes(fresh)) {
      // The replacement node failed after it was promoted to voter, so treat this membership change
      // as complete. The failed node will later be replaced like any other lost voter.
      this.#retire(old);
      this.#replacement = undefined;
    } else if (learners.includes(fresh)) {
      this.#change({ voters, learners: learners.filter((id) => id !== fresh) });
    } else {
      this.#retire(fresh);
      this.#replacement = undefined;
    }
  }

  #retire(id: string): void {
    this.#retired.add(id);
    this.#cluster.member(id)?.crash();
  }

  #advanceTarget(target: MembershipTarget): void {
    const node = this.#cluster.leader?.node;
    if (!node || !node.isMembershipCommitted || isJoint(node.membership)) return;
    const { voters, learners } = node.membership;
    const isReached =
      target.voters.every((id) => voters.includes(id)) &&
      voters.length === target.voters.length &&
      target.learners.every((id) => learners.includes(id)) &&
      learners.length === target.learners.length;
    const isPossible = [...target.voters, ...target.learners].every((id) => !this.#isLost(id));
    const isCaughtUp = target.voters.every(
      (id) =>
        voters.includes(id) ||
        node.peers.some((peer) => peer.node === id && peer.matchIndex >= node.status().commit - MAX_LAG),
    );
    if (isReached || !isPossible || !isCaughtUp) this.#target = undefined;
    else this.#change(target);
  }

  /**
   * Asks the leader to change the membership, and returns whether the leader started the change.
   */
  #change(target: MembershipTarget): boolean {
    const { leader, queue, streams } = this.#cluster;
    const before = leader?.node?.membership;
    if (!before || typeof leader.node?.changeMembership(target) !== "number") return false;
    if (streams.ops.chance(REVERT_RATE)) {
      const { voters, learners } = before;
      queue.after(streams.ops.between(0, REVERT_WITHIN_MS), () =>
        this.#cluster.leader?.node?.changeMembership({ voters, learners }),
      );
    }
    return true;
  }
}
