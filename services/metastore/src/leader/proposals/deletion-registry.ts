import {
  DataLossError,
  failureClassOf,
  InvalidArgumentError,
  invariant,
  ResourceExhaustedError,
} from "@hearth/errors";
import {
  createMatchers,
  MAX_MATCHING_STEPS,
  createMatcher,
  MatcherBudget,
  type MatcherCondition,
} from "@hearth/labels";
import { deletionRecordKey, type DeletionRecordName, type ObjectStore } from "@hearth/object-store";
import { mapAhead } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { CommandProposer } from "./command-proposer.ts";
import {
  listDeletionRecords,
  readDeletionRecord,
  writeDeletionRecord,
} from "../../bucket/deletion-records.ts";
import { encodeRequestDeletion } from "../../state/command-codec.ts";
import type { MetastoreStateMachine } from "../../state/metastore-state-machine.ts";
import type { Reader } from "../../state-reader.ts";
import {
  DELETION_LIMITS,
  requestRejection,
  type Deletion,
  type DeletionRequest,
} from "../../deletions/deletion.ts";
import { reachOf, type DeletionReach } from "../../deletions/deleted-data.ts";
import type { GroupClock } from "./group-clock.ts";
import { endOfRequest } from "../../deletions/deletion-range.ts";

export interface DeletionRegistryDeps {
  readonly proposer: CommandProposer;
  readonly groupClock: Pick<GroupClock, "confirm" | "nowMs">;
  /** A reader that waits until the recorded deletions have been restored. */
  readonly reader: Reader;
  readonly objectStore: Pick<ObjectStore, "delete" | "get" | "list" | "put">;
  /** Throws a `NotLeaderError` if this node is not the leader. */
  readonly expectLeader: () => void;
  readonly stateMachine: MetastoreStateMachine;
  /**
   * The logger for the audit trail, which records when each deletion is requested and when it
   * completes.
   */
  readonly logger: Logger;
}

const CONCURRENT_READS = 16;

/** Accepts deletion requests, and records them in the bucket and in the audit log. */
export class DeletionRegistry {
  readonly #deps: DeletionRegistryDeps;
  /**
   * The numbers of the deletions that the bucket is known to record as in force (still applied to
   * data), and as ended.
   */
  readonly #recorded = new Set<number>();
  readonly #recordedEnded = new Set<number>();

  constructor(deps: DeletionRegistryDeps) {
    this.#deps = deps;
  }

  /**
   * Deletes the rows that match `request`. Once this call returns, new queries no longer see those
   * rows, even if the metastore loses all its files.
   *
   * @param callerMs - the time on the caller's clock, or 0.
   * @throws {FailedPreconditionError} if clocks disagree about where the range ends.
   * @throws {InvalidArgumentError} if the request is invalid.
   * @throws {ResourceExhaustedError} if the tenant has too many deletions in force.
   * @throws {UnavailableError} if the request may not have been applied. The caller should retry
   *   with the same request ID.
   */
  async request(request: DeletionRequest, signal: AbortSignal, callerMs = 0): Promise<Deletion> {
    const { stateMachine, logger, reader, expectLeader } = this.#deps;
    checkRequest(request);
    expectLeader();
    await this.#deps.groupClock.confirm({ callerMs, endMs: request.endMs }, signal);
    await reader.read(signal, () => undefined);
    const patterns = patternsProblem(request, stateMachine.state.deletions.table.ofTenant(request.tenant));
    if (patterns !== undefined) throw new ResourceExhaustedError(patterns);
    // While the bucket is down, each retry without a request ID would add another deletion. So
    // we first write the records that earlier attempts still owe, which fails if it is still down.
    await this.#recordAll(signal);
    const deletion = await this.#propose(request, signal);
    logger.info("profiles are deleted on request", auditOf(deletion));
    await this.#recordAll(signal);
    return deletion;
  }

  /**
   * Updates the replicated state from the deletion records in the bucket: it adds the deletions
   * that the state lacks, and ends those recorded as ended. The two differ after the state was
   * lost, or was replaced with an older copy.
   *
   * @throws if the bucket or the log fails. The call can be retried.
   */
  async restore(signal: AbortSignal): Promise<void> {
    const { logger, objectStore, stateMachine } = this.#deps;
    const names = await listDeletionRecords(objectStore, signal);
    this.#recorded.clear();
    this.#recordedEnded.clear();
    for (const { number, isEnded } of names) (isEnded ? this.#recordedEnded : this.#recorded).add(number);
    const { table } = stateMachine.state.deletions;
    const news = names.filter(({ number, isEnded }) =>
      isEnded ? table.get(number)?.closedMs === undefined : !table.get(number),
    );
    const read = (name: DeletionRecordName) =>
      readDeletionRecord(objectStore, name, signal).catch((error: unknown) => {
        if (!(error instanceof DataLossError) || failureClassOf(error) !== "bad_input") throw error;
        logger.error("a deletion cannot be restored: request it again, then remove its record", { error });
      });
    for await (const request of mapAhead(news, CONCURRENT_READS, read)) {
      if (!request) continue;
      const deletion = await this.#propose(request, signal);
      logger.info("a deletion was restored from its record in the bucket", auditOf(deletion));
    }
  }

  /**
   * Writes the records that the bucket lacks, and removes those that are outdated. This sends no
   * request if there is nothing to do.
   */
  async updateRecords(signal: AbortSignal): Promise<void> {
    const { objectStore, stateMachine } = this.#deps;
    const { table } = stateMachine.state.deletions;
    await this.#recordAll(signal);
    for (const deletion of Array.from(table.all())) {
      const { number, endedMs } = deletion;
      if (endedMs === undefined) continue;
      if (!this.#recordedEnded.has(number)) await writeDeletionRecord(objectStore, deletion, signal);
      this.#recordedEnded.add(number);
      if (this.#recorded.has(number))
        await objectStore.delete(deletionRecordKey({ number, isEnded: false }), signal);
      this.#recorded.delete(number);
    }
    for (const number of this.#recordedEnded) {
      if (this.#recordedEnded.size <= DELETION_LIMITS.ended || table.get(number)) continue;
      await objectStore.delete(deletionRecordKey({ number, isEnded: true }), signal);
      this.#recordedEnded.delete(number);
    }
  }

  async #recordAll(signal: AbortSignal): Promise<void> {
    const { objectStore, stateMachine } = this.#deps;
    for (const deletion of Array.from(stateMachine.state.deletions.table.inForce())) {
      if (this.#recorded.has(deletion.number) || this.#recordedEnded.has(deletion.number)) continue;
      await writeDeletionRecord(objectStore, deletion, signal);
      this.#recorded.add(deletion.number);
      if (deletion.replaces > 0)
        this.#deps.logger.warn(
          "a deletion was replaced, because a wrong clock made it cover later profiles: check its range",
          { ...auditOf(deletion), replaces: deletion.replaces },
        );
    }
  }

  async #propose(request: DeletionRequest, signal: AbortSignal): Promise<Deletion> {
    const { proposer, stateMachine } = this.#deps;
    const result = await proposer.propose((envelope) => encodeRequestDeletion(request, envelope), signal);
    if (result.type === "too-many-deletions") throw new ResourceExhaustedError(result.reason);
    invariant(
      result.type === "deletion-requested",
      `unexpected result of a request to delete: type=${result.type}`,
    );
    const deletion = stateMachine.state.deletions.table.get(result.number);
    invariant(deletion, "the requested deletion is missing from the state");
    return deletion;
  }

  /**
   * Estimates how much data a request would delete, without deleting anything.
   *
   * @throws {InvalidArgumentError} if the request is invalid.
   */
  async reach(request: DeletionRequest, signal: AbortSignal): Promise<DeletionReach> {
    checkRequest(request);
    return this.#deps.reader.read(signal, ({ index }) => {
      const endMs = endOfRequest(request, index, this.#deps.groupClock.nowMs());
      const matchers = createMatchers(request.matchers, MAX_MATCHING_STEPS.mainThread);
      return reachOf(index, { ...request, matchers, endMs, number: Infinity });
    });
  }

  /**
   * Logs the completion of deletions.
   *
   * @param numbers - the sequence numbers of the deletions whose data is now gone from the bucket.
   */
  noteDone(numbers: readonly number[]): void {
    for (const number of numbers) {
      const deletion = this.#deps.stateMachine.state.deletions.table.get(number);
      if (!deletion) continue;
      const elapsedMs = (deletion.goneMs ?? deletion.requestedMs) - deletion.requestedMs;
      this.#deps.logger.info("deleted profiles are gone from the bucket", {
        ...auditOf(deletion),
        elapsedMs,
      });
    }
  }
}

/**
 * The maximum combined size of the regular expressions in a tenant's deletions, in compiled
 * instructions. The limit exists because every new service name is matched against these
 * expressions on the main thread.
 *
 * For scale, `api-[0-9]+` compiles to 10 instructions. Simple prefixes and lists of names do not
 * count toward the limit.
 */
const MAX_INSTRUCTIONS = 500;

/**
 * Returns an error message if adding a deletion would make the tenant's regular expressions too
 * expensive to match. Otherwise, returns undefined.
 *
 * @param inForce - the deletions that are already in force for the tenant.
 */
export function patternsProblem(
  request: { readonly matchers: readonly MatcherCondition[] },
  inForce: readonly { readonly matchers: readonly MatcherCondition[] }[],
): string | undefined {
  const budget = MatcherBudget.unlimited();
  for (const matcher of request.matchers) createMatcher(matcher, budget);
  if (budget.instructionCount === 0) return undefined;
  for (const matcher of inForce.flatMap(({ matchers }) => matchers)) createMatcher(matcher, budget);
  if (budget.instructionCount <= MAX_INSTRUCTIONS) return undefined;
  return (
    `the regular expressions in the tenant's deletions are too expensive together: instructions=${budget.instructionCount} limit=${MAX_INSTRUCTIONS}; ` +
    "list the values (a|b|c), use a prefix (a.*), or wait until earlier deletions have ended"
  );
}

function checkRequest(request: DeletionRequest): void {
  const rejection = requestRejection(request);
  if (rejection !== undefined) throw new InvalidArgumentError(rejection);
}

function auditOf({ number, tenant, matchers, startMs, endMs, requestedBy, reason, requestedMs }: Deletion) {
  const selector = matchers.map(({ name, operator, value }) => `${name}${operator}${JSON.stringify(value)}`);
  const range = { startMs, endMs };
  return {
    deletion: number,
    tenant,
    selector: `{${selector.join(", ")}}`,
    ...range,
    requestedBy,
    reason,
    requestedMs,
  };
}
