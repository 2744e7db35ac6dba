/**
 * A writer that cannot register a segment stores its metadata in the bucket, as a *dead letter*,
 * and acknowledges its pushes. The leader registers the segment later, and deletes the letter. A
 * crash between these two steps is harmless, because registering a block again changes nothing.
 *
 * The letters name exactly the segments that were acknowledged. A listing of all segments would
 * also find those whose pushes have failed and were sent again.
 */
import { type BlockMeta, packBlockMeta, SEGMENT, type TimeSpan } from "@hearth/block";
import {
  DEAD_LETTERS_PREFIX,
  ObjectNotFoundError,
  parseObjectKey,
  rejectedLetterKey,
  type LetterKey,
  type ObjectStore,
  blockKeyOfLetter,
  type ObjectInfo,
} from "@hearth/object-store";
import { type Clock, mapUnordered, type Random, Semaphore, type TaskGroup } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { BlockRegistry } from "../../leader/proposals/block-registry.ts";
import type { CommandProposer } from "../../leader/proposals/command-proposer.ts";
import type { RejectionReason } from "../../compaction/compaction.ts";
import type { MetastoreMetrics } from "../../metrics/metrics.ts";
import { fromBinary } from "@bufbuild/protobuf";
import { assertNever, UnavailableError } from "@hearth/errors";
import { BlockMetaSchema } from "@hearth/proto/hearth/block/v1";
import { checkWireBlock } from "../../block-index/check-block.ts";
import { CONCURRENT_META_READS, readBlock } from "../../bucket/read-block.ts";
import type { MetastoreState } from "../../state/metastore-state.ts";
import { arrivalsOf, type Completeness, type IndexGap, joinSpans, percentOf } from "../completeness.ts";
import { inCommands } from "../command-batches.ts";
import { leaveOutFaulty } from "../rebuild/faulty-blocks.ts";

export interface DeadLetterDeps {
  readonly objectStore: ObjectStore;
  readonly registry: Pick<BlockRegistry, "register">;
  readonly proposer: Pick<CommandProposer, "record">;
  readonly state: () => MetastoreState;
  readonly completeness: Pick<Completeness, "noteGap" | "noteRegistered" | "now">;
  readonly tasks: Pick<TaskGroup, "spawn">;
  readonly metrics: Pick<MetastoreMetrics, "deadLetters">;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly random: Random;
}

/**
 * This many letters are read and then registered together. A batch waits for its slowest read, so
 * it takes many batches to keep all requests busy.
 */
const BATCH = 64;
const CONCURRENT_BATCHES = 16;
/** One pass registers at most this many letters, and deletes as many, which bounds its memory. */
const MAX_LETTERS = 50_000;

interface Letter {
  readonly key: string;
  readonly letter: LetterKey;
}

interface Listing {
  /** The letters of blocks that the index doesn't know, newest first. */
  readonly unregistered: Letter[];
  /** The keys of the others, which only wait to be deleted. */
  readonly registered: string[];
  /** When the unregistered letters beyond {@link MAX_LETTERS} were written, if there are any. */
  readonly beyond: TimeSpan | undefined;
}

/** Registers the blocks of dead letters, and deletes the letters. Use it on the leader. */
export class DeadLetters {
  readonly #deps: DeadLetterDeps;
  readonly #requests = new Semaphore(CONCURRENT_META_READS);
  #isDeleting = false;

  constructor(deps: DeadLetterDeps) {
    this.#deps = deps;
  }

  /**
   * Registers the blocks of all letters, newest first. It deletes their letters in the background.
   *
   * A letter is also deleted if its block has since been compacted and removed, or was discarded as
   * an orphan (an object that the index does not know) before the letter arrived. If the block is
   * rejected for any other reason, the letter is moved aside for an operator to inspect.
   *
   * @returns the number of letters whose blocks the index didn't know.
   * @throws if the bucket or the log fails, or if a letter is for another version of Hearth.
   */
  async recover(signal: AbortSignal): Promise<number> {
    const { clock, completeness } = this.#deps;
    const from = completeness.now();
    const { unregistered, registered, beyond } = await this.#list(signal);
    const left = new Set(unregistered);
    const gap = (): IndexGap => {
      const oldest = unregistered.at(-1)!;
      const span = joinSpans(spanOf([oldest, left.values().next().value ?? oldest]), beyond)!;
      const done = percentOf(unregistered.length - left.size, unregistered.length);
      return {
        ...span,
        reason: `the metastore is registering segments that were written while it was out of reach (${done} done)`,
      };
    };
    if (left.size > 0) completeness.noteGap(from, gap);
    const settle = (letter: Letter, isRegistered: boolean): void => {
      left.delete(letter);
      if (isRegistered && registered.length < MAX_LETTERS) registered.push(letter.key);
    };
    const batches = Array.from({ length: Math.ceil(unregistered.length / BATCH) }, (_, at) =>
      unregistered.slice(at * BATCH, (at + 1) * BATCH),
    );
    try {
      await Array.fromAsync(
        mapUnordered(batches, CONCURRENT_BATCHES, (batch) => this.#register(batch, settle, signal)),
      );
    } finally {
      this.#deleteInBackground(registered);
    }
    const [stuck] = left;
    if (stuck) throw new UnavailableError(`a dead letter cannot be registered yet: key=${stuck.key}`);
    if (unregistered.length > 0 && !beyond) {
      completeness.noteRegistered(from);
      const reason = "a segment writer could not reach the metastore a moment ago";
      completeness.noteGap(from, () => ({ startMs: from.wallMs, endMs: clock.nowMs(), reason }));
    }
    return unregistered.length;
  }

  async #list(signal: AbortSignal): Promise<Listing> {
    const { objectStore, state } = this.#deps;
    const [unregistered, registered]: [Letter[], string[]] = [[], []];
    let beyond: TimeSpan | undefined;
    for await (const entry of objectStore.list(DEAD_LETTERS_PREFIX, {}, signal)) {
      const letter = entry.type === "object" ? parseObjectKey(entry.key) : undefined;
      if (entry.type !== "object" || letter?.type !== "deadLetter") continue;
      if (isDealtWith(state(), letter.id)) {
        if (registered.length < MAX_LETTERS) registered.push(entry.key);
      } else if (unregistered.length < MAX_LETTERS) unregistered.push({ key: entry.key, letter });
      else beyond = joinSpans(beyond, spanOf([{ letter }]));
    }
    unregistered.sort((a, b) => (a.letter.id < b.letter.id ? 1 : -1));
    return { unregistered, registered, beyond };
  }

  /** Calls `settle` for each letter that needs no further attempt. */
  async #register(
    batch: readonly Letter[],
    settle: (letter: Letter, isRegistered: boolean) => void,
    signal: AbortSignal,
  ): Promise<void> {
    const deps = this.#deps;
    const read = async (letter: Letter) => {
      const outcome = await readLetter(deps, letter, signal);
      if (outcome.type === "read") return [{ letter, packed: packBlockMeta(outcome.block) }];
      if (outcome.type === "rejected") await putAside(deps, letter, outcome.reason, signal);
      if (outcome.type !== "unsupported") settle(letter, false);
      else deps.logger.error("a dead letter was left for another version", { key: letter.key, ...outcome });
      return [];
    };
    const readable = (await this.#forEach(batch, read, signal)).flat();
    const rejections = new Map<string, RejectionReason>();
    for await (const packedBlocks of inCommands(readable.map(({ packed }) => packed))) {
      const some = await deps.registry.register({ packedBlocks }, signal).catch((error: unknown) => {
        deps.metrics.deadLetters.inc({ status: "error" }, packedBlocks.length);
        throw error;
      });
      for (const rejection of some) rejections.set(rejection.block, rejection);
    }
    const rejected = readable.flatMap(({ letter }) => {
      const rejection = rejections.get(letter.letter.id);
      if (!rejection) settle(letter, true);
      return rejection ? [{ letter, rejection }] : [];
    });
    const conclude = async ({ letter, rejection }: (typeof rejected)[number]): Promise<void> => {
      if (await settleRejected(deps, letter, rejection, signal)) settle(letter, false);
    };
    await this.#forEach(rejected, conclude, signal);
  }

  /** Queues all items in one step, so that the batches get their requests one after another. */
  async #forEach<T, U>(
    items: readonly T[],
    work: (item: T) => Promise<U>,
    signal: AbortSignal,
  ): Promise<U[]> {
    const results = items.map((item) => this.#requests.run(() => work(item), signal));
    await Promise.allSettled(results);
    return Promise.all(results);
  }

  /** Does nothing while earlier letters are being deleted. A later listing finds these again. */
  #deleteInBackground(keys: readonly string[]): void {
    if (this.#isDeleting || keys.length === 0) return;
    const { logger, metrics, objectStore, tasks } = this.#deps;
    this.#isDeleting = true;
    tasks.spawn("deletion of dead letters", async (stop) => {
      try {
        for await (const _ of mapUnordered(keys, CONCURRENT_META_READS, (key) =>
          objectStore.delete(key, stop),
        ))
          metrics.deadLetters.inc({ status: "registered" });
      } catch (error) {
        if (!stop.aborted) logger.warn("could not delete registered dead letters; will retry", { error });
      } finally {
        this.#isDeleting = false;
      }
    });
  }
}

function isDealtWith({ compaction }: MetastoreState, id: string): boolean {
  // The letter of a removed orphan goes through the registration, which reports the loss.
  if (compaction.tombstones.get(id)?.cause === "orphan") return false;
  // If a rebuild has left an intact segment out, only another rebuild may register it.
  const problem = compaction.leftOut.get(id)?.problem;
  return compaction.isKnown(id) || (problem !== undefined && problem !== "faulty");
}

function spanOf(letters: readonly Pick<Letter, "letter">[]): TimeSpan | undefined {
  return arrivalsOf(letters.map(({ letter }) => ({ id: letter.id, kind: SEGMENT })));
}

/**
 * Returns whether a dead letter can be deleted after an attempt to register its block.
 *
 * @param rejection - the reason the block was rejected, or undefined if it was registered.
 */
export function isSettled(rejection: RejectionReason | undefined): boolean {
  return !rejection || rejection.cause === "gone" || rejection.cause === "orphaned";
}

export interface LetterReaderDeps {
  readonly objectStore: Pick<ObjectStore, "get" | "getRange" | "head">;
  readonly clock: Clock;
  readonly random: Random;
}

export type LetterOutcome =
  /** The block can be registered. */
  | { readonly type: "read"; readonly block: BlockMeta }
  /** Another node has already removed the dead letter. */
  | { readonly type: "gone" }
  /** The block has a format that this build cannot read. */
  | { readonly type: "unsupported"; readonly reason: string }
  /** Neither the dead letter nor the block's object contains valid metadata. */
  | { readonly type: "rejected"; readonly reason: string };

const NOT_THERE = { type: "rejected", reason: "the object of its block does not exist" } as const;

type Read = Exclude<LetterOutcome, { type: "gone" }>;

/** Deletes or moves aside the letter of a rejected block. Returns false if it must stay for now. */
async function settleRejected(
  deps: DeadLetterDeps,
  letter: Letter,
  rejection: RejectionReason,
  signal: AbortSignal,
): Promise<boolean> {
  if (!isSettled(rejection)) {
    await putAside(deps, letter, rejection.reason, signal);
    return true;
  }
  const isGone = rejection.cause === "gone";
  // `gone` means that the registry's HEAD request did not find the block's object. We confirm
  // that with a listing: if the object does exist, deleting the letter would leave it
  // unregistered, and it would be removed as an orphan.
  if (isGone && (await isListed(deps, blockKeyOfLetter(letter.letter), signal))) return false;
  await deps.objectStore.delete(letter.key, signal);
  deps.metrics.deadLetters.inc({ status: isGone ? "gone" : "given_up" });
  if (!isGone)
    deps.logger.error(
      "lost the block of a dead letter: its object was removed as an orphan before the letter arrived",
      { key: letter.key },
    );
  return true;
}

async function isListed({ objectStore }: DeadLetterDeps, key: string, signal: AbortSignal): Promise<boolean> {
  const entries = await Array.fromAsync(objectStore.list(key.slice(0, key.lastIndexOf("/") + 1), {}, signal));
  return entries.some((entry) => entry.type === "object" && entry.key === key);
}

/**
 * Sets aside a dead letter that the metastore rejected, so that an operator can inspect it. Queries
 * warn about its segment as about one that a rebuild has left out. We copy the letter before
 * deleting the original, so a crash between the two steps just causes the move to be repeated.
 */
async function putAside(
  { objectStore, metrics, logger, proposer }: DeadLetterDeps,
  { key, letter }: Letter,
  reason: string,
  signal: AbortSignal,
): Promise<void> {
  const { id, shard } = letter;
  await proposer.record(
    [leaveOutFaulty({ id, shard, tenant: "", kind: SEGMENT, sizeBytes: 0, reason })],
    signal,
  );
  const rejectedKey = rejectedLetterKey(letter);
  try {
    await objectStore.put(rejectedKey, await objectStore.get(key, signal), {}, signal);
  } catch (error) {
    // Another node has already moved or deleted the letter.
    if (error instanceof ObjectNotFoundError) return;
    throw error;
  }
  await objectStore.delete(key, signal);
  metrics.deadLetters.inc({ status: "rejected" });
  logger.error("a dead letter cannot be registered and was moved aside", { key: rejectedKey, reason });
}

/**
 * Reads the block metadata from a dead letter, which a writer leaves in the bucket if it cannot
 * register a segment. If that metadata is invalid, falls back to the copy stored in the block's own
 * object.
 *
 * @throws if the bucket returns a transient error or `signal` is aborted.
 */
async function readLetter(
  deps: LetterReaderDeps,
  { key, letter }: { key: string; letter: LetterKey },
  signal: AbortSignal,
): Promise<LetterOutcome> {
  let bytes;
  try {
    bytes = await deps.objectStore.get(key, signal);
  } catch (error) {
    if (error instanceof ObjectNotFoundError) return { type: "gone" };
    throw error;
  }
  const read = decodeLetter(bytes, letter);
  if (read.type === "read") return read;
  const carried = await readCarriedMeta(deps, blockKeyOfLetter(letter), signal);
  return carried.type !== "rejected"
    ? carried
    : { type: "rejected", reason: `${read.reason}; ${carried.reason}` };
}

function decodeLetter(bytes: Uint8Array, letter: LetterKey): Read {
  let block;
  try {
    block = fromBinary(BlockMetaSchema, bytes);
  } catch {
    return { type: "rejected", reason: "its metadata cannot be decoded" };
  }
  if (block.id !== letter.id) return { type: "rejected", reason: "its metadata belongs to another block" };
  const checked = checkWireBlock(block);
  return checked.type === "valid"
    ? { type: "read", block: checked.block }
    : { type: "rejected", reason: checked.reason };
}

async function readCarriedMeta(deps: LetterReaderDeps, key: string, signal: AbortSignal): Promise<Read> {
  let info: ObjectInfo;
  try {
    info = await deps.objectStore.head(key, signal);
  } catch (error) {
    if (error instanceof ObjectNotFoundError) return NOT_THERE;
    throw error;
  }
  const outcome = await readBlock(deps, { key, sizeBytes: info.sizeBytes }, signal);
  switch (outcome.type) {
    case "read":
      return { type: "read", block: outcome.meta };
    case "gone":
      return NOT_THERE;
    case "rejected": {
      const { kind, reason } = outcome.rejection;
      if (kind === "unsupported") return { type: kind, reason };
      if (kind === "unreadable") throw new UnavailableError(`${reason}: key=${key}`);
      return { type: "rejected", reason: `the object of its block is ${kind}: ${reason}` };
    }
    default:
      return assertNever(outcome);
  }
}
