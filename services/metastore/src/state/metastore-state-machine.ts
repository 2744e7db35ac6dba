import { FailedPreconditionError, UnsupportedVersionError } from "@hearth/errors";
import { IndexLimit } from "../block-index/index-limit.ts";
import { STATE_VERSIONS } from "./command-codec.ts";
import { type CommandResult, MetastoreState } from "./metastore-state.ts";
import { encodeState, StateDecoder } from "./snapshot-codec.ts";
import type { Outcome, StateMachine, StateRestore } from "@hearth/raft-node";

const COMMAND_NAMES = {
  "blocks-added": "add_blocks",
  "decisions-recorded": "record_decisions",
  "orphans-noted": "note_orphans",
  "bucket-claimed": "claim_bucket",
  "deletion-requested": "request_deletion",
  "too-many-deletions": "request_deletion",
  rejected: "rejected",
} as const;
/** The name of a command, as used in metric labels. */
export type CommandName = (typeof COMMAND_NAMES)[keyof typeof COMMAND_NAMES];

/**
 * Adapts the metastore's state to the interface that the replicated log expects. Callers should
 * hold on to this object rather than its `state`, because the state is replaced whenever a snapshot
 * is restored.
 */
export class MetastoreStateMachine implements StateMachine<CommandResult> {
  readonly limit: IndexLimit;
  #state = new MetastoreState();
  #lastCommand: CommandName = "rejected";

  constructor(memoryBytes?: number) {
    this.limit = new IndexLimit(memoryBytes);
  }

  get state(): MetastoreState {
    return this.#state;
  }

  /** The name of the most recently applied command, used to label metrics. */
  get lastCommand(): CommandName {
    return this.#lastCommand;
  }

  apply(command: Uint8Array): Outcome<CommandResult> {
    const reason = this.limit.reasonToStop(this.#state.index, command.length);
    if (reason) return { type: "unsupported", reason };
    const result = this.#state.apply(command);
    if (result.type !== "unsupported") {
      this.#lastCommand = COMMAND_NAMES[result.type];
      return { type: "applied", result };
    }
    const { message } = new UnsupportedVersionError("a command in the log", result.version, STATE_VERSIONS);
    return { type: "unsupported", reason: message };
  }

  digest(): string {
    return this.#state.digest();
  }

  capture(): Iterable<Uint8Array> {
    return encodeState(this.#state.capture());
  }

  restore(): StateRestore {
    const decoder = new StateDecoder();
    return {
      add: (frame) => {
        const reason = this.limit.reasonToStop(decoder.index, frame.length);
        if (reason) throw new FailedPreconditionError(reason);
        decoder.add(frame);
      },
      finish: () => {
        this.#state = decoder.finish();
      },
    };
  }
}
