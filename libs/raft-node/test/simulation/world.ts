import type { LogEntry, Message } from "@hearth/raft";

import type { Streams } from "./dice.ts";
import type { EventQueue } from "./event-queue.ts";
import type { History } from "./history.ts";
import type { Invariants } from "./invariants.ts";
import type { Member } from "./member.ts";
import type { Seen } from "./seen.ts";
import type { Swarm } from "./swarm.ts";

/** The interface through which a cluster member interacts with the rest of the simulation. */
export interface World {
  readonly queue: EventQueue;
  readonly streams: Streams;
  readonly swarm: Swarm;
  readonly invariants: Invariants;
  readonly history: History;
  readonly seen: Seen;
  /** All current and former members of the cluster. */
  readonly members: readonly Member[];
  /** Records an event if tracing is on. */
  trace(line: () => string): void;
  send(message: Message): void;
  sendSnapshot(from: Member, to: string, term: number, done: (index: number | undefined) => void): void;
  /** Called when a node writes a membership entry to its log. */
  noteMembership(entry: LogEntry): void;
  /**
   * Records that a node has become a candidate. Returns true if it is the second candidate in this
   * term, which the simulation counts as a split vote.
   */
  noteCandidate(term: number): boolean;
  /** Called when a process starts. */
  noteStart(): void;
  sawRefusal(reason: string): void;
}
