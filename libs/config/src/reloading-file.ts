import { readFile } from "node:fs/promises";

import { FailedPreconditionError } from "@hearth/errors";

import { fileProblem } from "./file-problem.ts";

export interface FileSource<T> {
  /** The flag that names the file, with its dash. */
  readonly flag: string;
  readonly path: string;
  /** Throws if the text is invalid. */
  readonly parse: (text: string) => T;
}

/**
 * Holds the last valid content of a file that operators may replace while the server runs. The
 * caller polls `reload`, because file watchers miss the swapped links with which Kubernetes updates
 * a volume.
 */
export class ReloadingFile<T> {
  readonly #source: FileSource<T>;
  #text: string;
  #current: T;
  /** The invalid text that was read last. Keeping it saves parsing it at every poll. */
  #invalid: { readonly text: string; readonly error: unknown } | undefined;

  /** @throws if the file cannot be read or is invalid. */
  static async open<T>(source: FileSource<T>): Promise<ReloadingFile<T>> {
    return new ReloadingFile(source, await read(source));
  }

  private constructor(source: FileSource<T>, text: string) {
    this.#source = source;
    this.#text = text;
    this.#current = source.parse(text);
  }

  get current(): T {
    return this.#current;
  }

  /**
   * Reads the file again, and returns whether it has changed.
   *
   * @throws if the file cannot be read or is invalid. {@link current} then stays as it was.
   */
  async reload(): Promise<boolean> {
    const text = await read(this.#source);
    if (text === this.#text) return false;
    if (text === this.#invalid?.text) throw this.#invalid.error;
    try {
      this.#current = this.#source.parse(text);
    } catch (error) {
      this.#invalid = { text, error };
      throw error;
    }
    this.#text = text;
    return true;
  }
}

function read({ flag, path }: FileSource<unknown>): Promise<string> {
  return readFile(path, "utf8").catch((error: unknown) => {
    throw new FailedPreconditionError(fileProblem(flag, path, error), { cause: error });
  });
}
