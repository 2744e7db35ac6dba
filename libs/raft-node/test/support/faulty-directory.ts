import type { Directory, DirectoryFile, DiskSpace } from "../../src/disk/directory.ts";

/**
 * The granularity of torn writes. Real disks tear writes at sector boundaries, but test files are
 * small, so the simulation uses a much smaller unit.
 */
const TEAR_BYTES = 16;
/** Maximum duration of an operation, in turns of the microtask queue. */
const MAX_TURNS = 6;

interface StoredFile {
  /** The file's content as of the last sync. This content survives a crash. */
  durable: Uint8Array;
  /** The content that readers see, including writes that have not been synced yet. */
  current: Uint8Array;
  /**
   * The indexes of the chunks that have been written since the last sync. Each chunk is {@link
   * TEAR_BYTES} long.
   */
  readonly unsynced: Set<number>;
}

type NameChange = (names: Map<string, StoredFile>) => void;

/**
 * An in-memory directory for crash tests. Synced changes always survive a crash. Each chunk of file
 * data written since the last sync is kept or lost at random. Unsynced creates, renames and
 * removals are kept in order up to a random point, and the rest are lost.
 */
export class FaultyDirectory {
  readonly #random: { next(): number };
  #durableNames = new Map<string, StoredFile>();
  #names = new Map<string, StoredFile>();
  #nameChanges: NameChange[] = [];
  #generation = 0;
  #operationsUntilFailure = Infinity;
  #rejection: string | undefined;

  constructor(random: { next(): number }) {
    this.#random = random;
  }

  /** Returns a new handle to the directory and invalidates all earlier handles. */
  open(): Directory {
    this.#generation++;
    return new FaultyHandle(this, this.#generation);
  }

  /** Simulates a power failure. This also cancels any failure scheduled with {@link failAfter}. */
  crash(): void {
    this.#generation++;
    this.#operationsUntilFailure = Infinity;
    const kept = Math.floor(this.#random.next() * (this.#nameChanges.length + 1));
    for (const change of this.#nameChanges.slice(0, kept)) change(this.#durableNames);
    this.#nameChanges = [];
    for (const file of this.#durableNames.values()) this.#tear(file);
    this.#names = new Map(this.#durableNames);
  }

  /** Lets `count` more writes or syncs succeed. All later ones fail until the next crash. */
  failAfter(count: number): void {
    this.#operationsUntilFailure = count;
  }

  /**
   * Makes file operations fail with the operating system error code `errno`, without corrupting any
   * files. Call this again with no argument to restore normal behavior.
   */
  reject(errno?: string): void {
    this.#rejection = errno;
  }

  names(): string[] {
    return [...this.#names.keys()].toSorted();
  }

  content(name: string): Uint8Array | undefined {
    return this.#names.get(name)?.current;
  }

  /**
   * Flips the given bit in a file. If the bit lies past the end of the file, removes the file
   * instead.
   */
  corrupt(name: string, bit: number): void {
    const file = this.#names.get(name);
    const at = Math.floor(bit / 8);
    if (!file || at >= file.current.length) {
      this.#names.delete(name);
      this.#durableNames.delete(name);
      return;
    }
    file.current[at]! ^= 1 << (bit % 8);
    file.durable = file.current.slice();
  }

  isAlive(generation: number): boolean {
    return generation === this.#generation;
  }

  /**
   * Simulates the latency of a file operation and then runs `effect`. If the handle is no longer
   * valid, the operation never completes. The validity check and `effect` run in the same
   * microtask, so that a crash cannot occur between them.
   */
  async turn<T>(generation: number, effect: () => T, { mayBeRejected = true } = {}): Promise<T> {
    for (let turns = Math.floor(this.#random.next() * MAX_TURNS); turns > 0; turns--) await Promise.resolve();
    if (!this.isAlive(generation)) await never();
    const code = mayBeRejected ? this.#rejection : undefined;
    if (code !== undefined) throw Object.assign(new Error(code), { code });
    return effect();
  }

  countOperation(): void {
    if (this.#operationsUntilFailure-- <= 0) throw new Error("input/output error");
  }

  find(name: string): StoredFile | undefined {
    return this.#names.get(name);
  }

  changeNames(change: NameChange): void {
    change(this.#names);
    this.#nameChanges.push(change);
  }

  syncNames(): void {
    for (const change of this.#nameChanges) change(this.#durableNames);
    this.#nameChanges = [];
  }

  #tear(file: StoredFile): void {
    for (const piece of file.unsynced) {
      if (this.#random.next() < 0.5) continue;
      const start = piece * TEAR_BYTES;
      const written = file.current.subarray(start, start + TEAR_BYTES);
      if (file.durable.length < start + written.length) {
        file.durable = extended(file.durable, start + written.length);
      }
      file.durable.set(written, start);
    }
    file.unsynced.clear();
    file.current = file.durable.slice();
  }
}

class FaultyHandle implements Directory {
  readonly #disk: FaultyDirectory;
  readonly #generation: number;

  constructor(disk: FaultyDirectory, generation: number) {
    this.#disk = disk;
    this.#generation = generation;
  }

  async list(): Promise<readonly string[]> {
    return this.#disk.turn(this.#generation, () => this.#disk.names(), { mayBeRejected: false });
  }

  async open(name: string): Promise<DirectoryFile | undefined> {
    const file = await this.#turn(() => this.#disk.find(name));
    return file && new FaultyFile(this.#disk, this.#generation, file);
  }

  async create(name: string): Promise<DirectoryFile> {
    const file: StoredFile = { durable: new Uint8Array(), current: new Uint8Array(), unsynced: new Set() };
    await this.#turn(() => this.#disk.changeNames((names) => names.set(name, file)));
    return new FaultyFile(this.#disk, this.#generation, file);
  }

  async rename(from: string, to: string): Promise<void> {
    const change: NameChange = (names) => {
      const file = names.get(from);
      if (!file) return;
      names.set(to, file);
      names.delete(from);
    };
    await this.#turn(() => this.#disk.changeNames(change));
  }

  async remove(name: string): Promise<void> {
    await this.#turn(() => this.#disk.changeNames((names) => names.delete(name)));
  }

  async sync(): Promise<void> {
    await this.#turn(() => {
      this.#disk.countOperation();
      this.#disk.syncNames();
    });
  }

  async space(): Promise<DiskSpace> {
    return { freeBytes: 2 ** 40, totalBytes: 2 ** 40 };
  }

  #turn<T>(effect: () => T): Promise<T> {
    return this.#disk.turn(this.#generation, effect);
  }
}

class FaultyFile implements DirectoryFile {
  readonly #disk: FaultyDirectory;
  readonly #generation: number;
  readonly #file: StoredFile;

  constructor(disk: FaultyDirectory, generation: number, file: StoredFile) {
    this.#disk = disk;
    this.#generation = generation;
    this.#file = file;
  }

  async sizeBytes(): Promise<number> {
    return this.#turn(() => this.#file.current.length);
  }

  async readAt(offset: number, length: number): Promise<Uint8Array> {
    return this.#turn(() => this.#file.current.slice(offset, offset + length));
  }

  async writeAt(offset: number, bytes: Uint8Array): Promise<void> {
    // A simulated crash does not stop the old process's async code from running. If this handle
    // belongs to a crashed process, hang forever so that the write cannot change the file.
    if (!this.#disk.isAlive(this.#generation)) await never();
    const file = this.#file;
    const end = offset + bytes.length;
    if (file.current.length < end) file.current = extended(file.current, end);
    file.current.set(bytes, offset);
    for (let at = Math.floor(offset / TEAR_BYTES); at * TEAR_BYTES < end; at++) file.unsynced.add(at);
    await this.#turn(() => this.#disk.countOperation());
  }

  async sync(): Promise<void> {
    await this.#turn(() => {
      this.#disk.countOperation();
      this.#file.durable = this.#file.current.slice();
      this.#file.unsynced.clear();
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {}

  #turn<T>(effect: () => T): Promise<T> {
    return this.#disk.turn(this.#generation, effect);
  }
}

function never(): Promise<never> {
  return new Promise(() => {});
}

function extended(bytes: Uint8Array, length: number): Uint8Array {
  const longer = new Uint8Array(length);
  longer.set(bytes);
  return longer;
}
