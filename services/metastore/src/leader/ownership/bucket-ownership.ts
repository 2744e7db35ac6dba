import { hostname } from "node:os";
import {
  assertNever,
  DomainError,
  FailedPreconditionError,
  invariant,
  UnavailableError,
} from "@hearth/errors";
import { METASTORE_OWNER_KEY, ObjectExistsError, type ObjectStore } from "@hearth/object-store";
import { Semaphore, withTimeLimit, type Clock, type Random } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { CommandProposer } from "../proposals/command-proposer.ts";
import { encodeClaimBucket } from "../../state/command-codec.ts";
import type { MetastoreState } from "../../state/metastore-state.ts";
import type { MetastoreMetrics } from "../../metrics/metrics.ts";
import type { StateReader, Reader } from "../../state-reader.ts";
import {
  bucketContent,
  isOwnedBy,
  runningOwnerProblem,
  planOwnership,
  type OwnershipPlan,
  type OwnershipProblem,
} from "./plan-ownership.ts";
import type { BucketOwnerClaim } from "../../state/owner-claim.ts";
import { encodeBucketOwner, readBucketOwner, type FoundBucketOwner } from "./owner-record.ts";
import { respondToLivenessProbe, LivenessProbe } from "./liveness-probe.ts";

export interface BucketOwnershipDeps {
  readonly objectStore: Pick<ObjectStore, "checkAccess" | "delete" | "get" | "head" | "list" | "put">;
  readonly proposer: Pick<CommandProposer, "proposeClaim">;
  readonly reader: Pick<StateReader, "read">;
  /** Returns this node's local copy of the metastore state. */
  readonly state: () => MetastoreState;
  readonly isLeader: () => boolean;
  /** Throws a `NotLeaderError` if this node is not the leader. */
  readonly expectLeader: () => void;
  readonly clock: Clock;
  readonly random: Random;
  readonly metrics: Pick<MetastoreMetrics, "bucketOwned">;
  readonly logger: Logger;
  /**
   * Whether this process was started in order to take over the bucket. If so, finding another
   * bucket owner is expected and is not logged as an error.
   */
  readonly takesOverBucket?: boolean;
}

type Verdict =
  | { readonly type: "owner" }
  /** The bucket owner is not known yet, because the bucket or the Raft group has not responded. */
  | { readonly type: "unknown"; readonly reason: string }
  /**
   * This metastore wants to take the bucket over, and is waiting for the bucket owner to respond.
   */
  | { readonly type: "asking"; readonly reason: string }
  /**
   * The bucket belongs to another metastore, or its owner cannot be determined. `isLost` means that
   * profiles written to it would be lost (see `lossProblem`).
   */
  | ({ readonly type: "foreign"; readonly isLost?: true } & OwnershipProblem);

const CHECK_LIMIT = { ms: 10_000, what: "reading the owner of the bucket" };
/**
 * The timeout for reading the current ownership claim from the leader. It is kept short so that a
 * lost request does not hold up block registrations for long.
 */
const CLAIM_LIMIT = { ms: 2_000, what: "asking the leader for the owner of the bucket" };
/**
 * How often the bucket owner re-reads the owner record. This determines how quickly it notices that
 * another metastore has taken over the bucket.
 */
const CHECK_INTERVAL_MS = 3_000;
/**
 * A follower that serves no calls reads the record less often, since each read is billed. It
 * returns to {@link CHECK_INTERVAL_MS} as soon as it leads or is called.
 */
const IDLE_CHECK_INTERVAL_MS = 60_000;
const RETRY_MS = 500;
/**
 * How often to re-check ownership while the bucket belongs to another metastore. This is longer
 * than {@link CHECK_INTERVAL_MS} because the check may have to list part of the bucket.
 */
const FOREIGN_CHECK_INTERVAL_MS = 10_000;
const PAUSES_MS = {
  owner: CHECK_INTERVAL_MS,
  unknown: RETRY_MS,
  asking: RETRY_MS,
  foreign: FOREIGN_CHECK_INTERVAL_MS,
};
/**
 * The maximum number of times we read the owner record during one ownership check. We re-read the
 * record after every attempt to write it, because another metastore may have won the race.
 */
const MAX_READS = 4;

/**
 * Determines whether this metastore owns the bucket, and claims the bucket if it has no owner. If
 * two metastores shared a bucket, each would remove the other's blocks as orphans. To prevent that,
 * only the bucket owner may register blocks, serve queries or remove objects.
 *
 * The bucket holds one owner record per storage prefix. The record is created with a conditional
 * put, so if several metastores start at the same time, only one wins and the rest read the
 * winner's ID.
 */
export class BucketOwnership {
  readonly #deps: BucketOwnershipDeps;
  readonly #livenessProbe: LivenessProbe;
  readonly #lock = new Semaphore(1);
  #verdict: Verdict = { type: "unknown", reason: "the owner record has not been read yet" };
  /** The Raft group's claim when the last successful check began. A takeover replaces it. */
  #checkedClaim: BucketOwnerClaim | undefined;
  /** Whether a call has relied on the verdict since the last periodic check. */
  #wasCalled = false;

  constructor(deps: BucketOwnershipDeps, settings: { readonly takeoverWaitMs: number }) {
    this.#deps = deps;
    this.#livenessProbe = new LivenessProbe(deps, settings.takeoverWaitMs);
  }

  /**
   * The reason why this metastore must not use the bucket, or undefined if this metastore owns the
   * bucket.
   */
  get problem(): string | undefined {
    const verdict = this.#verdict;
    switch (verdict.type) {
      case "owner":
        return undefined;
      case "unknown":
        return `the owner of the bucket is not known yet; will retry: ${verdict.reason}`;
      case "asking":
      case "foreign":
        return verdict.reason;
      default:
        return assertNever(verdict);
    }
  }

  /** Whether the bucket is known to belong to another metastore. */
  get isForeign(): boolean {
    return this.#verdict.type === "foreign";
  }

  /**
   * The reason why profiles would be lost if they were written to the bucket now, or undefined if
   * writing is safe.
   *
   * Writing is safe even if another metastore owns the bucket, because that metastore will register
   * the profiles later. It is not safe if the bucket's disk is unmounted: the profiles would land
   * on a different disk and disappear once the correct disk is mounted.
   */
  get lossProblem(): string | undefined {
    return this.#verdict.type === "foreign" && this.#verdict.isLost ? this.#verdict.reason : undefined;
  }

  /**
   * Checks that this metastore owns the bucket. Call this before serving a request that requires
   * ownership.
   *
   * @returns undefined if ownership is already established, or otherwise a promise that the caller
   *   must await before proceeding.
   * @throws {FailedPreconditionError} if the bucket belongs to another metastore.
   * @throws {UnavailableError} if the bucket owner is not known yet.
   */
  expect(signal: AbortSignal): Promise<void> | undefined {
    this.#wasCalled = true;
    return this.#verdict.type === "owner" ? undefined : this.#expectSlowly(signal);
  }

  /**
   * Re-reads the owner record to confirm that this metastore still owns the bucket. Call this
   * before every sweep or cleanup.
   *
   * @returns false if this metastore is not the bucket owner, or if the record cannot be read.
   */
  async confirm(signal: AbortSignal): Promise<boolean> {
    return (await this.#check(signal)) && this.#verdict.type === "owner";
  }

  /**
   * Makes this metastore the owner of the bucket, unless the previous bucket owner is still
   * running. Finding that out takes some seconds. If the call is canceled, the next one continues
   * the wait.
   *
   * @returns true if a takeover was needed, or false if this metastore was already the bucket
   *   owner.
   * @throws {FailedPreconditionError} if the previous bucket owner is running.
   * @throws {UnavailableError} if the takeover may have failed. The caller should retry.
   */
  async takeOver(signal: AbortSignal): Promise<boolean> {
    // Start with a no-op read. If this metastore cannot serve requests at all, the read throws an
    // error that explains why.
    await this.#deps.reader.read(signal, () => undefined);
    if (await this.confirm(signal)) return false;
    if (this.#verdict.type === "unknown" || this.#verdict.type === "owner")
      throw new UnavailableError(this.problem ?? "the bucket does not respond");
    this.#deps.expectLeader();
    // Ask before the claim is committed. Otherwise, a rejected takeover would stay pending, and
    // would succeed the next time that the bucket owner restarts.
    await this.#expectSilentOwner(signal);
    await this.#claim({ takesOver: true }, signal);
    if (!(await this.confirm(signal)))
      throw new UnavailableError(`taking over the bucket failed: ${this.problem}`);
    return true;
  }

  async watchUntil(stop: AbortSignal): Promise<void> {
    const { clock, isLeader } = this.#deps;
    for (let checkedMs = clock.monotonicMs(); ;) {
      await clock.sleep(PAUSES_MS[this.#verdict.type], stop);
      const mayWait = this.#verdict.type === "owner" && !isLeader() && !this.#wasCalled;
      if (mayWait && clock.monotonicMs() - checkedMs < IDLE_CHECK_INTERVAL_MS) continue;
      this.#wasCalled = false;
      if (await this.#check(stop)) checkedMs = clock.monotonicMs();
    }
  }

  /** Responds to liveness probes while this node leads the metastore that owns the bucket. */
  async respondUntil(stop: AbortSignal): Promise<void> {
    const { clock, isLeader, logger, objectStore } = this.#deps;
    for (;;) {
      await clock.sleep(CHECK_INTERVAL_MS, stop);
      if (!isLeader() || this.#verdict.type !== "owner") continue;
      await withTimeLimit(
        CHECK_LIMIT,
        clock,
        (limited) => respondToLivenessProbe(objectStore, limited),
        stop,
      ).catch((error: unknown) => logger.debug("looking for a liveness probe failed", { error }));
    }
  }

  async #expectSilentOwner(signal: AbortSignal): Promise<void> {
    const { clock, objectStore, state } = this.#deps;
    const ask = async (): Promise<Verdict | undefined> => {
      const found = await readBucketOwner(objectStore, signal);
      return isOwnedBy(found, state().ownerClaim) ? undefined : this.#askOwner(found, signal);
    };
    for (;;) {
      const verdict = await this.#lock.run(ask, signal);
      if (verdict === undefined) return;
      if (verdict.type === "foreign") throw new FailedPreconditionError(verdict.reason);
      await clock.sleep(RETRY_MS, signal);
    }
  }

  /** Returns the verdict that forbids replacing the bucket owner, or undefined if it is gone. */
  async #askOwner(found: FoundBucketOwner, signal: AbortSignal): Promise<Verdict | undefined> {
    // Without a valid owner record, there is nobody to ask.
    if (found.type !== "signed") return undefined;
    const result = await this.#livenessProbe.poll(signal);
    if (result === "silent") return undefined;
    return result === "running"
      ? { type: "foreign", ...runningOwnerProblem(found.record) }
      : { type: "asking", reason: "the metastore is checking that the bucket's previous owner has stopped" };
  }

  async #expectSlowly(signal: AbortSignal): Promise<void> {
    const isOutdated = this.isForeign && this.#checkedClaim !== this.#deps.state().ownerClaim;
    if (this.#verdict.type === "unknown" || isOutdated) await this.#check(signal);
    const { problem } = this;
    if (problem === undefined) return;
    throw this.#verdict.type === "foreign"
      ? new FailedPreconditionError(this.#verdict.publicReason ?? problem)
      : new UnavailableError(problem);
  }

  /**
   * Checks who owns the bucket and updates `#verdict`. If the check fails, the last known verdict
   * stays in effect.
   *
   * @returns whether the bucket owner could be determined.
   */
  async #check(signal: AbortSignal): Promise<boolean> {
    const { ownerClaim } = this.#deps.state();
    try {
      const verdict = await this.#lock.run(
        () => withTimeLimit(CHECK_LIMIT, this.#deps.clock, (limited) => this.#evaluate(limited), signal),
        signal,
      );
      this.#note(verdict);
      this.#checkedClaim = ownerClaim;
      return verdict.type !== "unknown";
    } catch (error) {
      if (signal.aborted) return false;
      if (this.#verdict.type === "unknown") this.#verdict = { type: "unknown", reason: reasonOf(error) };
      this.#deps.logger.debug("the owner of the bucket cannot be determined", { error });
      return false;
    }
  }

  async #evaluate(signal: AbortSignal): Promise<Verdict> {
    const { clock, objectStore, reader, state } = this.#deps;
    for (let reads = 0; reads < MAX_READS; reads++) {
      const found = await readBucketOwner(objectStore, signal);
      const { ownerClaim } = state();
      if (isOwnedBy(found, ownerClaim) && !ownerClaim.takesOver) return { type: "owner" };
      // This node may not have applied the latest ownership claim yet, so fetch the claim again
      // with a linearizable read.
      const readClaim = (limited: AbortSignal) => reader.read(limited, (current) => current.ownerClaim);
      const claim = await withTimeLimit(CLAIM_LIMIT, clock, readClaim, signal);
      const content = () => bucketContent(objectStore, state(), clock.nowMs(), signal);
      const plan = await planOwnership(claim, found, content);
      const verdict = await this.#execute(plan, found, signal);
      if (verdict) return verdict;
    }
    return { type: "unknown", reason: "other metastores keep writing the owner record" };
  }

  /**
   * Executes an ownership plan and returns the resulting verdict. If the claim or the owner record
   * was updated, returns undefined, and the caller must check ownership again.
   */
  async #execute(
    plan: OwnershipPlan,
    found: FoundBucketOwner,
    signal: AbortSignal,
  ): Promise<Verdict | undefined> {
    if (plan.type === "keep") return { type: "owner" };
    if (plan.type === "reject") return { ...plan, type: "foreign" };
    if (!this.#deps.isLeader()) {
      // Only the leader can claim the bucket. Until it has, we act as the owner if the bucket has
      // no owner record or the record is already ours.
      return found.type === "absent" || plan.type === "settle"
        ? { type: "owner" }
        : { type: "unknown", reason: "the leader of the metastore is taking the bucket over" };
    }
    if (plan.type === "settle") {
      await this.#claim({ takesOver: false }, signal);
      return undefined;
    }
    const objection = await this.#askOwner(found, signal);
    if (objection) return objection;
    await this.#writeOwnerRecord(plan, signal);
    this.#livenessProbe.end();
    return undefined;
  }

  async #writeOwnerRecord({ replaces }: { readonly replaces: boolean }, signal: AbortSignal): Promise<void> {
    const { clock, logger, objectStore, state } = this.#deps;
    const { ownerId } = await this.#claim({ takesOver: state().ownerClaim.takesOver }, signal);
    // Check that the bucket's directory exists before writing. It may be missing because its disk
    // is not mounted, and writing the record would then create a new directory in the wrong place.
    await objectStore.checkAccess(signal);
    const since = new Date(clock.nowMs()).toISOString();
    const bytes = encodeBucketOwner({ ownerId, since, host: hostname() });
    try {
      await objectStore.put(METASTORE_OWNER_KEY, bytes, replaces ? {} : { ifNoneMatch: "*" }, signal);
      logger.info("this metastore now owns the bucket", { ownerId, replaces });
    } catch (error) {
      if (!(error instanceof ObjectExistsError)) throw error;
    }
  }

  async #claim(
    { takesOver }: Pick<BucketOwnerClaim, "takesOver">,
    signal: AbortSignal,
  ): Promise<BucketOwnerClaim> {
    const { proposer, random, state } = this.#deps;
    const ownerId =
      state().ownerClaim.ownerId || Buffer.from(random.fill(new Uint8Array(16))).toString("hex");
    const result = await proposer.proposeClaim(
      (envelope) => encodeClaimBucket({ ownerId, takesOver }, envelope),
      signal,
    );
    invariant(
      result.type === "bucket-claimed",
      `unexpected result of claiming the bucket: type=${result.type}`,
    );
    return result.claim;
  }

  #note(verdict: Verdict): void {
    const before = this.#verdict;
    this.#verdict = verdict;
    this.#deps.metrics.bucketOwned.set(verdict.type === "owner" ? 1 : 0);
    if (verdict.type === "foreign" && before.type !== "foreign") {
      const level = this.#deps.takesOverBucket === true ? "debug" : "error";
      const { reason } = verdict;
      this.#deps.logger[level](
        "this metastore does not own the bucket: it serves no queries and removes no objects",
        {
          reason,
        },
      );
    }
  }
}

/**
 * Wraps a reader so that reads fail while another metastore owns the bucket. Such reads would
 * return incomplete results, because our index does not contain the other metastore's blocks.
 */
export function ownerOnlyReader(reader: Reader, ownership: Pick<BucketOwnership, "expect">): Reader {
  return {
    async read(signal, compute) {
      await ownership.expect(signal);
      return reader.read(signal, compute);
    },
  };
}

function reasonOf(error: unknown): string {
  return error instanceof DomainError ? error.message : "the bucket does not respond";
}
