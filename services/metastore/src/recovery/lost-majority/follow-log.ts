import { assertNever, DataLossError, FailedPreconditionError } from "@hearth/errors";
import { decodeMembership, type LogEntry, type LogPosition, type Membership } from "@hearth/raft";
import type { Clock } from "@hearth/runtime";
import { follows, type LogStore, type StateMachine } from "@hearth/raft-node";

const REPORT_INTERVAL_MS = 1_000;

export interface FollowDeps {
  readonly log: Pick<LogStore, "entries">;
  /**
   * The state machine to apply the entries to. It must already hold the state as of log position
   * `from`.
   */
  readonly stateMachine: StateMachine<unknown>;
  readonly clock: Pick<Clock, "monotonicMs">;
  /** Called at most once a second to report progress. */
  readonly onApplied: (progress: { readonly appliedCount: number; readonly totalCount: number }) => void;
}

/**
 * Applies the log entries in the range `(from, end]`, whether or not they were committed.
 *
 * @returns the membership from the last membership entry, or undefined if there was no such entry.
 * @throws {FailedPreconditionError} if an entry requires a newer version of Hearth.
 * @throws {DataLossError} if an entry has changed since the log was examined.
 */
export async function followLog(
  { log, stateMachine, clock, onApplied }: FollowDeps,
  { from, end }: { readonly from: LogPosition; readonly end: LogPosition },
  signal: AbortSignal,
): Promise<Membership | undefined> {
  let membership: Membership | undefined;
  let before = from;
  let lastReportMs = clock.monotonicMs();
  for await (const { index, entry } of log.entries(from.index + 1)) {
    if (before.index === end.index) break;
    signal.throwIfAborted();
    if (!entry || !follows(entry, before)) throw new DataLossError(`an entry is damaged: index=${index}`);
    membership = applyEntry(entry, stateMachine) ?? membership;
    before = entry;
    if (clock.monotonicMs() - lastReportMs < REPORT_INTERVAL_MS) continue;
    lastReportMs = clock.monotonicMs();
    onApplied({ appliedCount: index - from.index, totalCount: end.index - from.index });
  }
  if (before.chain !== end.chain) throw new DataLossError(`the log ends too early: index=${before.index}`);
  return membership;
}

function applyEntry(entry: LogEntry, stateMachine: StateMachine<unknown>): Membership | undefined {
  switch (entry.type) {
    case "no-op":
      return undefined;
    case "command": {
      const outcome = stateMachine.apply(entry.payload);
      if (outcome.type === "unsupported") throw new FailedPreconditionError(outcome.reason);
      return undefined;
    }
    case "membership": {
      const membership = decodeMembership(entry.payload);
      if (!membership) throw new DataLossError(`a membership entry is invalid: index=${entry.index}`);
      return membership;
    }
    default:
      return assertNever(entry.type);
  }
}
