import {
  FailedPreconditionError,
  InvalidArgumentError,
  invariant,
  ResourceExhaustedError,
} from "@hearth/errors";
import { createMatchers, MatchingLimit } from "@hearth/labels";
import type { Logger } from "@hearth/telemetry";
import type { CommandProposer } from "./command-proposer.ts";
import { DELETION_VERSION, encodeRequestDeletion } from "../../state/command-codec.ts";
import type { MetastoreStateMachine } from "../../state/metastore-state-machine.ts";
import type { StateReader } from "../../state-reader.ts";
import { requestRefusal, type Deletion, type DeletionRequest } from "../../deletions/deletion.ts";
import { reachOf, type DeletionReach } from "../../deletions/deletion-reach.ts";
import { patternsProblem } from "./pattern-limit.ts";

export interface DeletionRegistryDeps {
  readonly proposer: CommandProposer;
  readonly reader: StateReader;
  readonly stateMachine: MetastoreStateMachine;
  /**
   * The logger for the audit trail, which records when each deletion is requested and when it
   * completes.
   */
  readonly logger: Logger;
}

/** Accepts deletion requests and records them in the audit log. */
export class DeletionRegistry {
  readonly #deps: DeletionRegistryDeps;

  constructor(deps: DeletionRegistryDeps) {
    this.#deps = deps;
  }

  /**
   * Deletes the rows that match `request`. Once this call returns, new queries no longer see those
   * rows.
   *
   * @throws {InvalidArgumentError} if the request is invalid.
   * @throws {ResourceExhaustedError} if the tenant has too many deletions in force.
   * @throws {FailedPreconditionError} if any metastore node runs a version that does not support
   *   deletions.
   * @throws {UnavailableError} if the request may not have been applied. The caller should retry
   *   with the same request ID.
   */
  async request(request: DeletionRequest, signal: AbortSignal): Promise<Deletion> {
    const { proposer, stateMachine, logger } = this.#deps;
    checkRequest(request);
    if (!proposer.supports(DELETION_VERSION)) {
      throw new FailedPreconditionError(
        "deletion is suspended while a metastore node runs an older version: upgrade all nodes",
      );
    }
    const patterns = patternsProblem(request, stateMachine.state.deletions.table.ofTenant(request.tenant));
    if (patterns !== undefined) throw new ResourceExhaustedError(patterns);
    const result = await proposer.propose(
      (envelope) => encodeRequestDeletion(request, { ...envelope, requestId: new Uint8Array() }),
      signal,
    );
    if (result.type === "deletion-refused") throw new ResourceExhaustedError(result.reason);
    invariant(
      result.type === "deletion-requested",
      `unexpected result of a request to delete: type=${result.type}`,
    );
    const deletion = stateMachine.state.deletions.table.get(result.number);
    invariant(deletion, "the requested deletion is missing from the state");
    logger.info("profiles are deleted on request", auditOf(deletion));
    return deletion;
  }

  /**
   * Estimates how much data a request would delete, without deleting anything.
   *
   * @throws {InvalidArgumentError} if the request is invalid.
   */
  async reach(request: DeletionRequest, signal: AbortSignal): Promise<DeletionReach> {
    checkRequest(request);
    return this.#deps.reader.read(signal, ({ index, lastStampMs }) => {
      const latestMs = lastStampMs + 1;
      const endMs = request.endMs === 0 ? latestMs : Math.min(request.endMs, latestMs);
      const matchers = createMatchers(request.matchers, MatchingLimit.mainThread);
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

function checkRequest(request: DeletionRequest): void {
  const refusal = requestRefusal(request);
  if (refusal !== undefined) throw new InvalidArgumentError(refusal);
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
