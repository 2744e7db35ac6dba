import { closeSync, mkdirSync, openSync, writeSync } from "node:fs";
import { join } from "node:path";

import { MemoryPartSink, type ByteSink } from "@hearth/block";
import { invariant } from "@hearth/errors";

import type { Content } from "./merger.ts";
import { tempFileError } from "./temp-folder.ts";

/**
 * Buffers output blocks until they are uploaded. Blocks are kept in memory up to a limit, and spill
 * to files beyond that. The files are written synchronously, so use this class only in a worker
 * thread.
 */
export class OutputSpool implements Disposable {
  readonly #folder: string;
  readonly #memoryBytes: number;
  readonly #outputs: SpooledOutput[] = [];
  #usedBytes = 0;

  /**
   * Creates an empty spool.
   *
   * @param folder - the folder for spilled outputs. It is created on first use, and the caller is
   *   responsible for removing it.
   * @param memoryBytes - the memory limit shared by all outputs.
   */
  constructor(folder: string, memoryBytes: number) {
    this.#folder = folder;
    this.#memoryBytes = memoryBytes;
  }

  /** Opens a new output in this spool. */
  open(): SpooledOutput {
    const name = `${this.#outputs.length}.block`;
    const output = new SpooledOutput({
      tryReserve: (bytes) => this.#tryReserve(bytes),
      openFile: () => {
        mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
        // An earlier attempt at the job may have left the file behind.
        return { path: join(this.#folder, name), handle: openSync(join(this.#folder, name), "w", 0o600) };
      },
    });
    this.#outputs.push(output);
    return output;
  }

  /** Closes files that are still open. */
  [Symbol.dispose](): void {
    for (const output of this.#outputs) output[Symbol.dispose]();
  }

  #tryReserve(bytes: number): boolean {
    if (this.#usedBytes + bytes > this.#memoryBytes) return false;
    this.#usedBytes += bytes;
    return true;
  }
}

interface SpoolSpace {
  /**
   * Reserves memory from the spool's budget. Returns false if the remaining budget is too small.
   * Pass a negative number to release memory.
   */
  readonly tryReserve: (bytes: number) => boolean;
  readonly openFile: () => { readonly path: string; readonly handle: number };
}

/**
 * The buffer for one output block. As soon as a write does not fit in memory, the whole output is
 * moved to a file.
 */
export class SpooledOutput implements ByteSink, Disposable {
  readonly #space: SpoolSpace;
  #memory: MemoryPartSink | undefined = new MemoryPartSink();
  #usedBytes = 0;
  #path = "";
  #handle: number | undefined;

  constructor(space: SpoolSpace) {
    this.#space = space;
  }

  /**
   * Appends bytes to the output, spilling to a file if they do not fit in memory.
   *
   * @throws {UnavailableError} if the file cannot be written.
   */
  write(bytes: Uint8Array): void {
    if (this.#memory !== undefined && this.#space.tryReserve(bytes.length)) {
      this.#usedBytes += bytes.length;
      this.#memory.write(bytes);
      return;
    }
    const handle = this.#handle;
    invariant(handle !== undefined || this.#memory, "an output accepts no parts after finish()");
    try {
      writeWhole(handle ?? this.#spill(), bytes);
    } catch (error) {
      throw tempFileError(error);
    }
  }

  /** Finishes writing the output block and returns its content. */
  finish(): Content {
    if (this.#memory !== undefined) return { type: "memory", bytes: this.#memory.build() };
    this[Symbol.dispose]();
    return { type: "file", path: this.#path };
  }

  [Symbol.dispose](): void {
    if (this.#handle !== undefined) closeSync(this.#handle);
    this.#handle = undefined;
  }

  /** Moves the output from memory to a file, and returns the file descriptor. */
  #spill(): number {
    const { path, handle } = this.#space.openFile();
    this.#path = path;
    this.#handle = handle;
    if (this.#memory) writeWhole(handle, this.#memory.build());
    this.#memory = undefined;
    this.#space.tryReserve(-this.#usedBytes);
    return handle;
  }
}

function writeWhole(handle: number, bytes: Uint8Array): void {
  for (let at = 0; at < bytes.length;) at += writeSync(handle, bytes, at);
}
