import { InvalidArgumentError } from "@hearth/errors";
import { deadline, type Clock } from "@hearth/runtime";
import { MAX_COMMAND_BYTES } from "../../state/command-codec.ts";
import type { CommandEnvelope } from "../../state/command-codec.ts";
import type { CommandResult } from "../../state/command-result.ts";
import { LeaderClock } from "./leader-clock.ts";
import type { MetastoreStateMachine } from "../../state/metastore-state-machine.ts";
import type { MetastoreMetrics } from "../../metrics/metrics.ts";
import type { ReplicatedLog } from "../../raft/replicated-log/replicated-log.ts";

export interface CommandProposerDeps {
  readonly log: ReplicatedLog<CommandResult>;
  readonly stateMachine: MetastoreStateMachine;
  readonly clock: Clock;
  /** Returns the version to encode commands in. */
  readonly commandVersion: () => number;
  /** Throws a `NotLeaderError` on a node that does not lead. If absent, the node leads. */
  readonly expectLeader?: () => void;
  readonly metrics: MetastoreMetrics;
  /** See `BucketOwnership.expect`. If absent, commands are proposed without a check. */
  readonly expectOwner?: (signal: AbortSignal) => Promise<void> | undefined;
}

type EncodeCommand = (envelope: Pick<CommandEnvelope, "version" | "stampNanos">) => Uint8Array;
type AppliedCommand = Exclude<CommandResult, { type: "rejected" | "unsupported" }>;

/**
 * Stamps and proposes commands, and waits for their results. A process has only one, because stamps
 * must increase along the log.
 */
export class CommandProposer {
  readonly #deps: CommandProposerDeps;
  readonly #leaderClock: LeaderClock;
  readonly #applyTimeoutMs: number;

  constructor(deps: CommandProposerDeps, settings: { applyTimeoutMs: number }) {
    this.#deps = deps;
    this.#leaderClock = new LeaderClock(deps.clock, () => deps.metrics.clampedStamps.inc());
    this.#applyTimeoutMs = settings.applyTimeoutMs;
  }

  get commandVersion(): number {
    return this.#deps.commandVersion();
  }

  /**
   * Whether all nodes can apply commands of this version.
   *
   * @throws {NotLeaderError} on followers, which do not know their peers' versions.
   */
  supports(version: number): boolean {
    if (this.commandVersion >= version) return true;
    this.#deps.expectLeader?.();
    return false;
  }

  /** Log time on this node, Unix milliseconds. */
  get logMs(): number {
    return this.#deps.stateMachine.state.lastStampMs;
  }

  /**
   * @param encode - creates the command. Called once, synchronously with the proposal.
   * @throws {FailedPreconditionError} when the bucket belongs to another metastore.
   * @throws {InvalidArgumentError} when the command is too large, or this version cannot apply it.
   * @throws {UnavailableError} when the command may not have been applied.
   */
  async propose(encode: EncodeCommand, signal: AbortSignal): Promise<AppliedCommand> {
    const permission = this.#deps.expectOwner?.(signal);
    if (permission) await permission;
    return this.proposeClaim(encode, signal);
  }

  /**
   * Like {@link propose}, but without checking the owner. Only for the command that claims the
   * bucket.
   */
  async proposeClaim(encode: EncodeCommand, signal: AbortSignal): Promise<AppliedCommand> {
    const { log, stateMachine, clock, metrics } = this.#deps;
    using limited = deadline(this.#applyTimeoutMs, clock, signal);
    const startMs = clock.monotonicMs();
    // Stamp and propose without waiting in between, so that commands enter the log in order of
    // their stamps.
    const stampNanos = this.#leaderClock.stamp(stateMachine.state.lastStampNanos);
    const command = encode({ version: this.commandVersion, stampNanos });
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
