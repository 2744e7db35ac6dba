import { InvalidArgumentError, invariant } from "@hearth/errors";
import { deadline, type Clock } from "@hearth/runtime";
import { MAX_COMMAND_BYTES, type CommandEnvelope, encodeDecisions } from "../../state/command-codec.ts";
import type { CommandResult } from "../../state/metastore-state.ts";
import type { MetastoreStateMachine } from "../../state/metastore-state-machine.ts";
import type { MetastoreMetrics } from "../../metrics/metrics.ts";
import type { ReplicatedLog } from "@hearth/raft-node";
import type { Decision, DecisionsRecorded } from "../../compaction/decision.ts";
import type { GroupClock } from "./group-clock.ts";
import type { Now } from "../../block-index/now.ts";

export interface CommandProposerDeps {
  readonly log: ReplicatedLog<CommandResult>;
  readonly stateMachine: MetastoreStateMachine;
  readonly clock: Clock;
  /** The source of the wall-clock time in commands. The default is `clock`. */
  readonly groupClock?: GroupClock;
  /** Returns the version to encode commands in. */
  readonly commandVersion: () => number;
  readonly metrics: MetastoreMetrics;
  /** Called with the numbers of the deletions whose data has just gone from the bucket. */
  readonly onDeletionsDone?: (numbers: readonly number[]) => void;
  /**
   * Checks that this metastore owns the bucket; see `BucketOwnership.expect`. If the callback is
   * omitted, commands are proposed without an ownership check.
   */
  readonly expectBucketOwner?: (signal: AbortSignal) => Promise<void> | undefined;
}

type EncodeCommand = (envelope: CommandEnvelope) => Uint8Array;
type AppliedCommand = Exclude<CommandResult, { type: "rejected" | "unsupported" }>;

/**
 * Timestamps commands, proposes them to the log and waits for their results. Each process must use
 * a single proposer, because timestamps have to increase from one log entry to the next.
 */
export class CommandProposer {
  readonly #deps: CommandProposerDeps;
  readonly #leaderClock: LeaderClock;
  readonly #applyTimeoutMs: number;

  constructor(deps: CommandProposerDeps, settings: { applyTimeoutMs: number }) {
    this.#deps = deps;
    this.#leaderClock = new LeaderClock(deps.groupClock ?? deps.clock);
    this.#applyTimeoutMs = settings.applyTimeoutMs;
  }

  /** Returns the time that a command would get now. It has no meaning on a follower. */
  now(): Now {
    const { log, stateMachine } = this.#deps;
    return this.#leaderClock.now(log.status().term, stateMachine.state.lastLogTimeMs);
  }

  /** Writes decisions to the log, and waits until they are applied. Throws like {@link propose}. */
  async record(decisions: readonly Decision[], signal: AbortSignal): Promise<DecisionsRecorded> {
    const result = await this.propose((envelope) => encodeDecisions(decisions, envelope), signal);
    invariant(result.type === "decisions-recorded", `unexpected result of decisions: type=${result.type}`);
    this.#deps.onDeletionsDone?.(result.deletionsDone);
    return result;
  }

  /**
   * Proposes a command, waits for it to be applied, and returns the result.
   *
   * @param encode - encodes the command. It is called once, immediately before the command is
   *   proposed.
   * @throws {FailedPreconditionError} if the bucket belongs to another metastore.
   * @throws {InvalidArgumentError} if the command is too large, is invalid, or has an unsupported
   *   version.
   * @throws {UnavailableError} if the command may not have been applied.
   */
  async propose(encode: EncodeCommand, signal: AbortSignal): Promise<AppliedCommand> {
    const permission = this.#deps.expectBucketOwner?.(signal);
    if (permission) await permission;
    return this.proposeClaim(encode, signal);
  }

  /**
   * Like {@link propose}, but skips the bucket ownership check. Use it only for the command that
   * claims the bucket.
   */
  async proposeClaim(encode: EncodeCommand, signal: AbortSignal): Promise<AppliedCommand> {
    const { log, clock, metrics } = this.#deps;
    using limited = deadline(this.#applyTimeoutMs, clock, signal);
    const startMs = clock.monotonicMs();
    // There must be no `await` between taking the timestamp and proposing the command. Otherwise
    // commands could enter the log out of timestamp order.
    const command = encode(envelopeAt(this.now(), this.#deps.commandVersion()));
    if (command.length > MAX_COMMAND_BYTES) {
      throw new InvalidArgumentError(
        `the command is too large: size_bytes=${command.length} limit_bytes=${MAX_COMMAND_BYTES}`,
      );
    }
    const result = await log.propose(command, limited.signal);
    metrics.applyCommandSeconds.observe((clock.monotonicMs() - startMs) / 1000);
    if (result.type === "rejected") throw new InvalidArgumentError(result.reason);
    if (result.type === "unsupported") {
      throw new InvalidArgumentError(`unsupported command: version=${result.version}`);
    }
    return result;
  }
}

/**
 * Tells the leader the log time, the clock on which leases and other waits are measured. It
 * continues from the last command at the pace of the monotonic clock, so a wrong wall clock can
 * neither cut a wait short nor prolong it. Time without a leader does not count. A new log starts
 * at 0.
 */
export class LeaderClock {
  readonly #clock: Pick<Clock, "monotonicMs" | "nowMs">;
  /** The log time minus the monotonic time, and the term for which that holds. */
  #base: { readonly term: number; readonly offsetMs: number } | undefined;

  constructor(clock: Pick<Clock, "monotonicMs" | "nowMs">) {
    this.#clock = clock;
  }

  /** @param appliedMs - the log time of the last applied command, or 0 if there is none. */
  now(term: number, appliedMs: number): Now {
    const monotonicMs = Math.floor(this.#clock.monotonicMs());
    const wallMs = Math.floor(this.#clock.nowMs());
    // A new leader may still be applying the commands of the previous one.
    if (this.#base?.term !== term || monotonicMs + this.#base.offsetMs < appliedMs)
      this.#base = { term, offsetMs: appliedMs - monotonicMs };
    return { logMs: monotonicMs + this.#base.offsetMs, wallMs };
  }
}

export function envelopeAt({ logMs, wallMs }: Now, version: number): CommandEnvelope {
  return { version, stampNanos: BigInt(logMs) * 1_000_000n, clockOffsetMs: wallMs - logMs };
}
