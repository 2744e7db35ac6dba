import { DigestSum, ELEMENT, ElementHash, type HashWords } from "../encoding/state-digest.ts";

/**
 * A restriction on how a block may be compacted. A note is recorded when a job that includes the
 * block fails.
 */
export type BlockNote =
  /**
   * A job that included this block kept failing for an unknown reason, so the block must be
   * compacted on its own next time.
   */
  | { readonly type: "solo" }
  /** The block is left out of all jobs until an operator releases it. */
  | {
      readonly type: "quarantined";
      /** Set if the block's object was not found. The leader releases the block if it returns. */
      readonly isMissing?: true;
      /** Text for people. Nothing may depend on its wording. */
      readonly reason: string;
      readonly sinceMs: number;
    };

/**
 * Stores each block's {@link BlockNote} and maintains a digest of all notes. Most blocks do not
 * have a note.
 */
export class BlockNotes {
  readonly #notes = new Map<string, BlockNote>();
  readonly #digest = new DigestSum();
  readonly #hash = new ElementHash();

  get digest(): HashWords {
    return this.#digest;
  }

  get(id: string): BlockNote | undefined {
    return this.#notes.get(id);
  }

  isSolo(id: string): boolean {
    return this.#notes.get(id)?.type === "solo";
  }

  isQuarantined(id: string): boolean {
    return this.#notes.get(id)?.type === "quarantined";
  }

  /** Returns all notes, sorted by block ID. */
  all(): [id: string, note: BlockNote][] {
    return [...this.#notes].toSorted(([a], [b]) => (a < b ? -1 : 1));
  }

  set(id: string, note: BlockNote): void {
    this.delete(id);
    this.#notes.set(id, note);
    this.#digest.add(hashNote(this.#hash, id, note));
  }

  delete(id: string): void {
    const note = this.#notes.get(id);
    if (!note) return;
    this.#notes.delete(id);
    this.#digest.subtract(hashNote(this.#hash, id, note));
  }
}

/** Hashes a block's {@link BlockNote} for inclusion in the state digest. */
export function hashNote(hash: ElementHash, id: string, note: BlockNote): HashWords {
  hash.begin(ELEMENT.blockNote).text(id).text(note.type);
  if (note.type === "quarantined") hash.text(note.reason).integer(note.sinceMs);
  if (note.type === "quarantined" && note.isMissing) hash.word(1);
  return hash.end();
}
