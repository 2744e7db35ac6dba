import type { Message, NodeId } from "../../src/index.ts";

/** A directed connection between two nodes. */
export interface Pair {
  readonly from: NodeId;
  readonly to: NodeId;
}

/**
 * A simulated network that holds messages until the scenario delivers them. It keeps one queue for
 * each pair of sender and receiver.
 */
export class ScriptedNetwork {
  #queues = new Map<string, Message[]>();
  /**
   * The groups into which the network is partitioned, or undefined if there is no partition. Nodes
   * can only reach nodes in the same group, so a node that is not in any group is isolated.
   */
  #sides: readonly (readonly NodeId[])[] | undefined;

  partition(sides: readonly (readonly NodeId[])[]): void {
    this.#sides = sides;
  }

  heal(): void {
    this.#sides = undefined;
  }

  isCut({ from, to }: Pair): boolean {
    return this.#sides !== undefined && !this.#sides.some((side) => side.includes(from) && side.includes(to));
  }

  /**
   * Queues a message. If a partition separates the sender from the receiver, drops the message and
   * returns false.
   */
  send(message: Message): boolean {
    if (this.isCut(message)) return false;
    const key = `${message.from}->${message.to}`;
    this.#queues.set(key, [...(this.#queues.get(key) ?? []), message]);
    return true;
  }

  /**
   * Removes and returns the queued messages that `isWanted` accepts, ordered by sender and
   * receiver. If `pair` is given, we take messages from that connection only, even during a
   * partition. Otherwise, we take them from all connections that are not partitioned.
   */
  take(pair: Pair | undefined, isWanted: (message: Message) => boolean): Message[] {
    const taken: Message[] = [];
    for (const [key, queue] of [...this.#queues].toSorted(([a], [b]) => (a < b ? -1 : 1))) {
      const [from = "", to = ""] = key.split("->");
      const isAsked = pair ? pair.from === from && pair.to === to : !this.isCut({ from, to });
      if (!isAsked) continue;
      const left: Message[] = [];
      for (const message of queue) (isWanted(message) ? taken : left).push(message);
      this.#queues.set(key, left);
    }
    return taken;
  }
}
