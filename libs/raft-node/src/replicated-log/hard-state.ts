import { crc32 } from "node:zlib";
import { ByteReader, ByteWriter } from "@hearth/columns";
import type { Directory, DirectoryFile } from "../disk/directory.ts";
import { decodeIdentity, encodeIdentity, type Identity } from "./identity.ts";
import type { LogPosition } from "@hearth/raft";
import type { Stored } from "./log-store.ts";

/**
 * The data that a node must never lose: its term, its vote, and the position of the last log entry
 * it acknowledged, which we call the *durable index*. LevelDB can silently lose entries if its
 * files are corrupt, and comparing the log with the durable index detects such a loss.
 *
 * The file consists of two pairs of pages, and the two pages in a pair are identical. Each update
 * overwrites the older pair, so a torn write leaves the previous state intact. If a single page is
 * corrupt, the other page in its pair can still be read.
 */
export interface HardState {
  readonly identity: Identity;
  readonly term: number;
  /** The ID of the node that this node voted for in `term`, or undefined if it has not voted. */
  readonly vote: string | undefined;
  /** The position of the last entry that this node acknowledged. The entry's term is not stored. */
  readonly durable: Omit<LogPosition, "term">;
}

export const HARD_STATE_FILE = "hard-state";
export const PAGE_BYTES = 4096;
const PAGE_COUNT = 4;
/** "HST2" in ASCII. */
const MAGIC = 0x48_53_54_32;

export class HardStateFile implements AsyncDisposable {
  readonly #file: DirectoryFile;
  #sequence: number;

  private constructor(file: DirectoryFile, sequence: number) {
    this.#file = file;
    this.#sequence = sequence;
  }

  /**
   * Opens and reads the hard state file. Returns `absent` if the file does not exist, or `corrupt`
   * if none of its pages is intact.
   */
  static async open(directory: Directory): Promise<Stored<{ state: HardState; file: HardStateFile }>> {
    const file = await directory.open(HARD_STATE_FILE);
    if (!file) return { type: "absent" };
    await using opened = new AsyncDisposableStack();
    opened.use(file);
    const found = newestPage(await file.readAt(0, PAGE_COUNT * PAGE_BYTES));
    if (!found) return { type: "corrupt" };
    opened.move();
    const value = { state: found.state, file: new HardStateFile(file, found.sequence) };
    return { type: "valid", value };
  }

  /** Creates the file atomically, so that a crash leaves either a complete file or no file. */
  static async create(directory: Directory, state: HardState): Promise<HardStateFile> {
    const temporary = `${HARD_STATE_FILE}.tmp`;
    await using opened = new AsyncDisposableStack();
    const file = opened.use(await directory.create(temporary));
    await file.writeAt(0, new Uint8Array(PAGE_COUNT * PAGE_BYTES));
    const created = new HardStateFile(file, 0);
    await created.write(state);
    await directory.rename(temporary, HARD_STATE_FILE);
    await directory.sync();
    opened.move();
    return created;
  }

  /**
   * The sequence number of the latest write. It is stored in the file, so it keeps increasing
   * across restarts.
   */
  get sequence(): number {
    return this.#sequence;
  }

  /**
   * Writes a new hard state, which is durable by the time the promise resolves. Calls must not
   * overlap.
   */
  async write(state: HardState): Promise<void> {
    this.#sequence++;
    const page = encodePage(state, this.#sequence);
    const pair = new Uint8Array(2 * PAGE_BYTES);
    pair.set(page);
    pair.set(page, PAGE_BYTES);
    await this.#file.writeAt((this.#sequence % 2) * 2 * PAGE_BYTES, pair);
    await this.#file.sync();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file[Symbol.asyncDispose]();
  }
}

interface Page {
  readonly state: HardState;
  readonly sequence: number;
}

/**
 * Encodes one page of the hard state file. A page starts with a checksum of its remaining bytes,
 * followed by the magic number, the sequence number, the state and zero padding.
 */
export function encodePage(state: HardState, sequence: number): Uint8Array {
  const out = new ByteWriter(PAGE_BYTES);
  out.uint32(MAGIC);
  out.integer(sequence);
  encodeIdentity(state.identity, out);
  out.integer(state.term);
  out.string(state.vote ?? "");
  out.integer(state.durable.index);
  out.uint32(state.durable.chain);
  const page = new Uint8Array(PAGE_BYTES);
  page.set(out.written(), 4);
  new DataView(page.buffer).setUint32(0, crc32(page.subarray(4)));
  return page;
}

export function newestPage(bytes: Uint8Array): Page | undefined {
  let newest: Page | undefined;
  for (let at = 0; at + PAGE_BYTES <= bytes.length; at += PAGE_BYTES) {
    const page = decodePage(bytes.subarray(at, at + PAGE_BYTES));
    if (page && page.sequence > (newest?.sequence ?? -1)) newest = page;
  }
  return newest;
}

function decodePage(page: Uint8Array): Page | undefined {
  const crc = new DataView(page.buffer, page.byteOffset, page.byteLength).getUint32(0);
  const reader = new ByteReader(page, 4);
  if (crc !== crc32(page.subarray(4)) || reader.uint32() !== MAGIC) return undefined;
  const sequence = reader.integer();
  const identity = decodeIdentity(reader);
  const term = reader.integer();
  const vote = reader.string();
  const durable = { index: reader.integer(), chain: reader.uint32() };
  return { sequence, state: { identity, term, vote: vote === "" ? undefined : vote, durable } };
}
