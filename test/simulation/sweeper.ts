import { BLOCKS_PREFIX, DEAD_LETTERS_PREFIX, parseObjectKey, SEGMENTS_PREFIX } from "@hearth/object-store";

import { encodeNoteOrphans } from "../../services/metastore/src/state/command-codec.ts";
import {
  hasTooManyUnknown,
  classifyOutput,
  isOld,
} from "../../services/metastore/src/leader/sweep-orphans.ts";
import { type BlockRef, presumedKind } from "../../services/metastore/src/block-index/block-ref.ts";
import { parseBlockKey } from "../../services/metastore/src/bucket/read-block.ts";
import { IN_DOUBT, type Bucket } from "./bucket.ts";
import type { MetaNode } from "./node.ts";
import type { ReplicatedLog } from "./replicated-log.ts";
import { wait, type Steps } from "./steps.ts";
import type { World } from "./world.ts";

interface Unknown extends BlockRef {
  readonly key: string;
}

const MAX_SHARE = 0.1;
/**
 * The number of orphans reported per command. It is kept small so that a sweep spans several
 * commands.
 */
const BATCH = 3;

/**
 * Simulates the production `sweepOrphans` task, in which the leader scans the bucket for orphaned
 * objects.
 */
export class Sweeper {
  readonly #world: World;
  readonly #log: ReplicatedLog;
  readonly #bucket: Bucket;

  constructor(world: World, log: ReplicatedLog, bucket: Bucket) {
    this.#world = world;
    this.#log = log;
    this.#bucket = bucket;
  }

  *sweepUntilCrash(node: MetaNode): Steps<void> {
    const { queue, swarm } = this.#world;
    for (;;) {
      yield* wait<void>((resume) => queue.after(swarm.orphans.sweepIntervalMs, resume));
      if (this.#log.leader === node) yield* this.#sweep(node);
    }
  }

  *#sweep(node: MetaNode): Steps<void> {
    if (!(yield* this.#catchUp(node))) return;
    const sweepStartMs = node.state.lastLogTimeMs;
    const found = yield* this.#unknown(node);
    if (!found) return;
    const letters = yield* this.#bucket.list(DEAD_LETTERS_PREFIX);
    if (letters === IN_DOUBT) return;
    for (const key of letters) found.unknown.delete(parseObjectKey(key)?.id ?? "");
    if (!(yield* this.#catchUp(node))) return;
    for (const id of found.unknown.keys()) if (isKnown(node, id)) found.unknown.delete(id);
    const { objectCount, unknown } = found;
    const { sinceMs } = node.state.compaction.orphans;
    if (!this.#world.swarm.orphans.includesOld)
      for (const id of unknown.keys()) if (isOld(id, sinceMs, node.clock.nowMs())) unknown.delete(id);
    if (hasTooManyUnknown({ objectCount, unknownCount: unknown.size }, MAX_SHARE)) return;
    const orphans = yield* this.#classify(node, [...unknown.values()]);
    if (orphans) yield* this.#note(node, orphans, sweepStartMs);
  }

  /** Lists the objects in the bucket that have neither an index entry nor a tombstone. */
  *#unknown(node: MetaNode): Steps<{ unknown: Map<string, Unknown>; objectCount: number } | undefined> {
    const unknown = new Map<string, Unknown>();
    let objectCount = 0;
    for (const prefix of [BLOCKS_PREFIX, SEGMENTS_PREFIX]) {
      const keys = yield* this.#bucket.list(prefix);
      if (keys === IN_DOUBT) return undefined;
      objectCount += keys.length;
      for (const key of keys) {
        const { id, shard, tenant = "" } = parseBlockKey(key)!;
        const place = { key, id, shard, tenant, kind: presumedKind(tenant), sizeBytes: 0 };
        if (!isKnown(node, id)) unknown.set(id, place);
      }
    }
    return { unknown, objectCount };
  }

  *#classify(node: MetaNode, unknown: readonly Unknown[]): Steps<Unknown[] | undefined> {
    const orphans: Unknown[] = [];
    for (const object of unknown) {
      if (object.kind.type !== "segment" && !node.state.compaction.orphans.has(object.id)) {
        const found = yield* this.#bucket.get(object.key);
        if (found === IN_DOUBT) return undefined;
        if (found?.type !== "block") continue;
        const { index } = node.state;
        const verdict = classifyOutput(found.meta, (id) => index.has(id));
        if (verdict === "unfinished") this.#world.seen.note("output of an unfinished job kept");
        if (verdict !== "orphan") continue;
      }
      orphans.push(object);
    }
    return orphans;
  }

  *#note(node: MetaNode, objects: readonly Unknown[], sweepStartMs: number): Steps<void> {
    const { graceMs } = this.#world.swarm.orphans;
    for (let start = 0; start === 0 || start < objects.length; start += BATCH) {
      const batch = objects.slice(start, start + BATCH);
      const isLast = start + BATCH >= objects.length;
      const notes = { objects: batch, sweepStartMs, isLast, graceMs };
      const about = { type: "orphans" as const, ids: batch.map(({ id }) => id) };
      const proposed = yield* this.#log.propose(node, about, (envelope) =>
        encodeNoteOrphans(notes, envelope),
      );
      if (proposed.type !== "applied") return;
    }
  }

  /**
   * Waits until the node has applied every entry that was committed before this call.
   *
   * @returns false if the node did not catch up in time.
   */
  *#catchUp(node: MetaNode): Steps<boolean> {
    const { committed } = this.#log;
    for (let attempt = 0; node.applied < committed; attempt++) {
      if (attempt === 10) return false;
      yield* wait<void>((resume) => this.#world.queue.after(this.#world.swarm.applyLagMs, resume));
    }
    return true;
  }
}

function isKnown({ state: { index, compaction } }: MetaNode, id: string): boolean {
  return index.has(id) || compaction.tombstones.has(id);
}
