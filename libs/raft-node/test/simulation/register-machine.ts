import type { Outcome, StateMachine, StateRestore } from "../../src/replicated-log/replicated-log.ts";

/**
 * A command that sets the register `key` to `value`. A retried command keeps its original request
 * ID.
 */
export interface RegisterCommand {
  readonly requestId: number;
  readonly key: number;
  readonly value: number;
}

export interface RegisterResult {
  /**
   * The command's position in the sequence of applied commands. The position is the same on every
   * node, and a retry returns the position of the original command.
   */
  readonly position: number;
  readonly isRetry: boolean;
}

/**
 * A small key-value state machine for the simulation. It remembers the result of each request so
 * that it can deduplicate retries, and keeps a running hash of the commands it has applied.
 */
export class RegisterMachine implements StateMachine<RegisterResult> {
  #values = new Map<number, number>();
  #results = new Map<number, number>();
  #count = 0;
  hash = 0;

  apply(command: Uint8Array): Outcome<RegisterResult> {
    const { requestId, key, value } = decodeCommand(command);
    const known = this.#results.get(requestId);
    if (known !== undefined) return { type: "applied", result: { position: known, isRetry: true } };
    const position = ++this.#count;
    this.#values.set(key, value);
    this.#results.set(requestId, position);
    this.hash = (Math.imul(this.hash ^ requestId, 0x01000193) ^ Math.imul(key + 1, value + 1)) >>> 0;
    return { type: "applied", result: { position, isRetry: false } };
  }

  value(key: number): number {
    return this.#values.get(key) ?? 0;
  }

  /** The number of commands applied so far, not counting retries. */
  get count(): number {
    return this.#count;
  }

  digest(): string {
    return String(this.hash);
  }

  copy(): RegisterMachine {
    const copy = new RegisterMachine();
    copy.become(this);
    return copy;
  }

  become(other: RegisterMachine): void {
    this.#values = new Map(other.#values);
    this.#results = new Map(other.#results);
    this.#count = other.#count;
    this.hash = other.hash;
  }

  /**
   * This method is never called, because `SimulatedDisk` takes snapshots by copying the machine
   * directly.
   */
  capture(): Iterable<Uint8Array> {
    throw new Error("not used");
  }

  restore(): StateRestore {
    throw new Error("not used");
  }
}

export function encodeCommand({ requestId, key, value }: RegisterCommand): Uint8Array {
  const bytes = new Uint8Array(12);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, requestId);
  view.setUint32(4, key);
  view.setUint32(8, value);
  return bytes;
}

export function decodeCommand(bytes: Uint8Array): RegisterCommand {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return { requestId: view.getUint32(0), key: view.getUint32(4), value: view.getUint32(8) };
}
