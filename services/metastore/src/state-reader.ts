import type { Clock } from "@hearth/runtime";
import type { CommandResult, MetastoreState } from "./state/metastore-state.ts";
import type { MetastoreStateMachine } from "./state/metastore-state-machine.ts";
import type { MetastoreMetrics } from "./metrics/metrics.ts";
import type { ReplicatedLog } from "@hearth/raft-node";

export interface StateReaderDeps {
  readonly log: ReplicatedLog<CommandResult>;
  readonly stateMachine: MetastoreStateMachine;
  readonly clock: Clock;
  readonly metrics: MetastoreMetrics;
}

/** The part of {@link StateReader} that RPC services use. */
export type Reader = Pick<StateReader, "read">;

/**
 * Provides linearizable reads of the metastore's state. A read sees every write that was
 * acknowledged before the read started.
 */
export class StateReader {
  readonly #deps: StateReaderDeps;

  constructor(deps: StateReaderDeps) {
    this.#deps = deps;
  }

  /**
   * Waits until the local state is up to date, then returns the result of `compute(state)`.
   *
   * @param compute - computes the result. This callback must be synchronous, because the state can
   *   change as soon as the callback returns.
   * @throws {UnavailableError} if this node cannot confirm that its state is current.
   */
  async read<T>(signal: AbortSignal, compute: (state: MetastoreState) => T): Promise<T> {
    const { log, stateMachine, clock, metrics } = this.#deps;
    const startMs = clock.monotonicMs();
    await log.readIndex(signal);
    metrics.readIndexWaitSeconds.observe((clock.monotonicMs() - startMs) / 1000);
    return compute(stateMachine.state);
  }
}
