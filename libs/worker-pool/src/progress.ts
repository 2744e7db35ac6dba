/*
 * A thread that is stuck cannot send messages. So each thread notes its progress in memory that it
 * shares with the main thread, where the watchdog reads it to end stuck threads. A step is the work
 * between two such notes.
 *
 * The same memory says when the thread may be terminated. Doing so while it loads code, or during a
 * protected call such as one of zlib, would abort the whole process.
 */

import { syncBuiltinESMExports } from "node:module";
import zlib from "node:zlib";

const STEPS_WORD = 0;
const INPUT_KIB_WORD = 1;
const KEY_LENGTH_WORD = 2;
/**
 * Counts the loads of code that are under way. It is negative once the thread may be terminated.
 */
const LOADS_WORD = 3;

/** Has the bit `IN_CALL` during a protected call, and `ENDING` once no other may begin. */
const CALL_WORD = 4;
const WORD_COUNT = 5;
const IN_CALL = 1;
const ENDING = 2;
/** Is stored in `LOADS_WORD` to forbid further loads. */
const SEALED = -(2 ** 30);
/** This is more than a tenant's name can take, with any prefix that a pool adds to it. */
const MAX_KEY_BYTES = 512;

/** The progress of one thread. The thread writes it, and the main thread reads it. */
export class Progress {
  readonly buffer: SharedArrayBuffer;
  readonly #words: Int32Array;
  readonly #fairnessKey: Buffer;

  constructor(buffer = new SharedArrayBuffer(4 * WORD_COUNT + MAX_KEY_BYTES)) {
    this.buffer = buffer;
    this.#words = new Int32Array(buffer, 0, WORD_COUNT);
    this.#fairnessKey = Buffer.from(buffer, 4 * WORD_COUNT);
  }

  /** This number changes with every step. */
  get steps(): number {
    return Atomics.load(this.#words, STEPS_WORD);
  }

  /** How much input the current work has received. */
  get inputBytes(): number {
    return Atomics.load(this.#words, INPUT_KIB_WORD) * 1024;
  }

  /** The fairness key (usually a tenant) of the work that began last. */
  get fairnessKey(): string {
    return this.#fairnessKey.toString("utf8", 0, Atomics.load(this.#words, KEY_LENGTH_WORD));
  }

  /** Notes that the thread starts to load code, and returns false if it must not. */
  beginLoad(): boolean {
    return Atomics.add(this.#words, LOADS_WORD, 1) >= 0;
  }

  endLoad(): void {
    Atomics.sub(this.#words, LOADS_WORD, 1);
  }

  /** Notes that the thread starts a protected call. If it must not, it waits to be terminated. */
  beginCall(): void {
    while (Atomics.compareExchange(this.#words, CALL_WORD, 0, IN_CALL) === ENDING)
      Atomics.wait(this.#words, CALL_WORD, ENDING);
  }

  endCall(): void {
    Atomics.and(this.#words, CALL_WORD, ~IN_CALL);
  }

  /**
   * Forbids further loads of code unless one is under way, and then further protected calls.
   *
   * @returns whether both have ended, so that the thread may be terminated.
   */
  seal(): boolean {
    if (Atomics.compareExchange(this.#words, LOADS_WORD, 0, SEALED) > 0) return false;
    return (Atomics.or(this.#words, CALL_WORD, ENDING) & IN_CALL) === 0;
  }

  begin(fairnessKey: string): void {
    Atomics.store(this.#words, KEY_LENGTH_WORD, this.#fairnessKey.write(fairnessKey));
    Atomics.store(this.#words, INPUT_KIB_WORD, 0);
    this.step(0);
  }

  step(inputBytes: number): void {
    Atomics.add(this.#words, INPUT_KIB_WORD, Math.ceil(inputBytes / 1024));
    Atomics.add(this.#words, STEPS_WORD, 1);
  }
}

/** This thread's progress. Undefined on the main thread, where the functions below do nothing. */
let own: Progress | undefined;

/** Makes this thread note its progress in `buffer`. Its entry file must have been loaded. */
export function shareProgress(buffer: SharedArrayBuffer): void {
  own = new Progress(buffer);
  // The main thread called `beginLoad` for the entry file when it created this thread.
  own.endLoad();
}

/**
 * Runs `load`, which loads code, and keeps the thread from being terminated meanwhile. If its
 * termination has already begun, this hangs without calling `load`.
 */
export async function whileLoading<T>(load: () => Promise<T>): Promise<T> {
  if (own?.beginLoad() === false) return await new Promise(() => {});
  try {
    return await load();
  } finally {
    own?.endLoad();
  }
}

/** Notes that this thread now works for `fairnessKey`, which the log names if it stalls or dies. */
export function beginWork(fairnessKey: string): void {
  own?.begin(fairnessKey);
}

/**
 * Tells the watchdog that the current work has advanced.
 *
 * @param inputBytes - further input that the work has to process, such as what it has just read or
 *   will decompress. Work with more input may take longer for a step.
 */
export function reportProgress(inputBytes = 0): void {
  own?.step(inputBytes);
}

/**
 * Keeps this thread from being terminated during a synchronous call of `node:zlib`. If that happens
 * between the creation of a stream and its initialization, Node 24 aborts the whole process with
 * "close before init". We wrap the module itself, so that no caller or dependency can forget it.
 * Only a function that was stored in a variable before this call stays unprotected.
 */
export function protectZlib(): void {
  for (const [name, call] of Object.entries(zlib)) {
    if (!/^create|Sync$/u.test(name) || typeof call !== "function") continue;
    const protectedCall = (...args: unknown[]): unknown =>
      withoutTermination(() => Reflect.apply(call, zlib, args));
    // Some functions of Node 26 are read-only, so an assignment would throw.
    Object.defineProperty(zlib, name, { value: protectedCall });
  }
  syncBuiltinESMExports();
}

/** Like {@link whileLoading}, for a synchronous call. Such calls must not be nested. */
function withoutTermination<T>(call: () => T): T {
  own?.beginCall();
  try {
    return call();
  } finally {
    own?.endCall();
  }
}
