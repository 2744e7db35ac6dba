import type { Directory, DirectoryFile } from "@hearth/raft-node";

/** Simulates a process that is killed after making a given number of changes on disk. */
export class Kill {
  #changesLeft: number;
  /** Whether the process was killed. */
  hasStruck = false;

  constructor(changesBefore: number) {
    this.#changesLeft = changesBefore;
  }

  /**
   * Counts a disk change that is about to be made.
   *
   * @throws {KilledError} once the allowed number of changes has been used up.
   */
  beforeChange(): void {
    if (this.#changesLeft-- > 0) return;
    this.hasStruck = true;
    throw new KilledError("killed");
  }

  directory(inner: Directory): Directory {
    const before = async <T>(change: () => Promise<T>): Promise<T> => {
      this.beforeChange();
      return change();
    };
    return {
      list: () => inner.list(),
      open: async (name) => {
        const file = await inner.open(name);
        return file && this.#file(file);
      },
      create: (name) => before(async () => this.#file(await inner.create(name))),
      rename: (from, to) => before(() => inner.rename(from, to)),
      remove: (name) => before(() => inner.remove(name)),
      sync: () => before(() => inner.sync()),
      space: () => inner.space(),
    };
  }

  #file(inner: DirectoryFile): DirectoryFile {
    return {
      sizeBytes: () => inner.sizeBytes(),
      readAt: (offset, length) => inner.readAt(offset, length),
      writeAt: async (offset, bytes) => {
        this.beforeChange();
        await inner.writeAt(offset, bytes);
      },
      sync: async () => {
        this.beforeChange();
        await inner.sync();
      },
      [Symbol.asyncDispose]: () => inner[Symbol.asyncDispose](),
    };
  }
}

export class KilledError extends Error {
  override readonly name = "KilledError";
}
