import { createHash } from "node:crypto";
import {
  type BlockMeta,
  compareKinds,
  DAILY,
  DOWNSAMPLED_KINDS,
  isBelowMaxLevel,
  nextKind,
  SEGMENT,
  type BlockKind,
} from "@hearth/block";
import { mergedLineage } from "@hearth/block/testing";
import { ulidFrom, ulidTimeMs } from "@hearth/runtime";
import { block, dataset, START_MS } from "./blocks.ts";

const TENANTS = ["acme", "other", "third"];
const SHARDS = [1, 2];
/** These are built from blocks at `MAX_LEVEL`, or of an earlier kind in this list. */
const PAST_DAY_KINDS = [DAILY, DOWNSAMPLED_KINDS[0]!];

/**
 * An object in the simulated bucket. In this model, each element of `rows` stands for all the data
 * that one tenant had in one segment.
 */
interface StoredBlock extends Pick<BlockMeta, "origin"> {
  readonly id: string;
  readonly shard: number;
  readonly kind: BlockKind;
  /** The tenant that owns the block, or an empty string if the block is a segment. */
  readonly tenant: string;
  readonly rows: ReadonlySet<string>;
}

interface Job {
  readonly sources: readonly StoredBlock[];
  readonly outputKind: BlockKind;
}

export interface HistoryRules {
  /**
   * Whether objects are removed in the order in which they were replaced. If false, a source block
   * can stay in the bucket long after its compaction outputs have been removed.
   */
  readonly deletesInOrder: boolean;
  /** Whether to simulate retried jobs. A job may then be split into smaller jobs. */
  readonly hasRetries: boolean;
}

/**
 * Simulates how a bucket changes during compaction. Segments arrive, jobs are planned, and outputs
 * replace their sources. Workers can crash at any point, and replaced objects may be removed late
 * or not at all.
 *
 * @param dice - the random numbers that drive each decision. The simulation ends when they run out.
 */
export class BucketHistory {
  readonly objects = new Map<string, StoredBlock>();
  /** The blocks in the metastore's index. */
  readonly registered = new Map<string, StoredBlock>();
  readonly #rules: HistoryRules;
  readonly #dice: readonly number[];
  #at = 0;
  #token = 0;
  #nowMs = START_MS;
  #jobs: Job[] = [];
  #deletable: string[] = [];

  constructor(rules: HistoryRules, dice: readonly number[]) {
    this.#rules = rules;
    this.#dice = dice;
    while (this.#at < dice.length) this.#step();
  }

  #step(): void {
    const events = [
      () => this.#storeSegment(),
      () => this.#storeSegment(),
      () => this.#planJob(),
      () => this.#planPastDay(),
      () => this.#work(),
      () => this.#work(),
      () => this.#deleteOne(),
      () => this.#deleteOne(),
    ];
    events[this.#roll(events.length)]!();
  }

  #storeSegment(): void {
    const id = idOf(++this.#nowMs, [String(this.#nowMs)]);
    const tenants = TENANTS.slice(this.#roll(2), 2 + this.#roll(2));
    const rows = new Set(tenants.map((tenant) => `${tenant} ${id}`));
    this.#register({ id, shard: SHARDS[this.#roll(2)]!, kind: SEGMENT, tenant: "", rows });
  }

  #register(block: StoredBlock): void {
    this.objects.set(block.id, block);
    this.registered.set(block.id, block);
  }

  /**
   * Plans a job that merges the oldest blocks in a randomly chosen compaction queue, as described
   * in docs/internals/compaction.md.
   */
  #planJob(): void {
    const taken = new Set(this.#jobs.flatMap(({ sources }) => sources.map(({ id }) => id)));
    const waiting = [...this.registered.values()].filter(
      ({ id, kind }) => !taken.has(id) && isBelowMaxLevel(kind),
    );
    const queues = [
      ...Map.groupBy(waiting, ({ shard, kind, tenant }) => `${shard} ${kind.storedLevel} ${tenant}`).values(),
    ];
    const queue = queues[this.#roll(Math.max(1, queues.length))];
    if (!queue) return;
    // Allow jobs with just one source block, so that some blocks are compacted often enough to
    // reach the kinds of past days.
    const sources = queue.toSorted((a, b) => (a.id < b.id ? -1 : 1)).slice(0, 1 + this.#roll(4));
    this.#jobs.push({ sources, outputKind: nextKind(sources[0]!.kind) });
  }

  /**
   * Plans a job that merges one or more blocks into a daily or downsampled block. The blocks all
   * have the same tenant, shard and level.
   */
  #planPastDay(): void {
    const taken = new Set(this.#jobs.flatMap(({ sources }) => sources.map(({ id }) => id)));
    const outputKind = PAST_DAY_KINDS[this.#roll(PAST_DAY_KINDS.length)]!;
    const due = [...this.registered.values()].filter(
      ({ id, kind }) => !taken.has(id) && !isBelowMaxLevel(kind) && compareKinds(kind, outputKind) < 0,
    );
    const groups = [
      ...Map.groupBy(due, ({ shard, kind, tenant }) => `${shard} ${kind.storedLevel} ${tenant}`).values(),
    ];
    const group = groups[this.#roll(Math.max(1, groups.length))];
    if (group) this.#jobs.push({ sources: group.slice(0, 1 + this.#roll(3)), outputKind });
  }

  #work(): void {
    const job = this.#jobs[this.#roll(Math.max(1, this.#jobs.length))];
    if (!job) return;
    const outputs = outputsOf(job, ++this.#token);
    const ends = this.#roll(this.#rules.hasRetries ? 5 : 3);
    if (ends === 1) {
      for (const output of outputs.slice(0, this.#roll(outputs.length + 1)))
        this.objects.set(output.id, output);
    } else if (ends === 4 && job.sources.length > 1) {
      this.#jobs = this.#jobs.filter((other) => other !== job);
      this.#jobs.push(...job.sources.map((source) => ({ ...job, sources: [source] })));
    } else {
      this.#jobs = this.#jobs.filter((other) => other !== job);
      for (const output of outputs) this.#register(output);
      for (const { id } of job.sources) this.registered.delete(id);
      this.#deletable.push(...job.sources.map(({ id }) => id));
    }
  }

  #deleteOne(): void {
    const at = this.#rules.deletesInOrder ? 0 : this.#roll(Math.max(1, this.#deletable.length));
    for (const id of this.#deletable.splice(at, 1)) this.objects.delete(id);
  }

  /** Returns an integer in `[0, sides)`. */
  #roll(sides: number): number {
    return (this.#dice[this.#at++] ?? 0) % sides;
  }
}

/** Returns the metadata that a rebuild would read from a simulated object. */
export function metaOf({ rows, ...fields }: StoredBlock): BlockMeta {
  const datasets = Array.from(
    Map.groupBy(rows, (row) => row.split(" ")[0]!),
    ([tenant, own], at) => dataset({ tenant, offset: 400 * at, rowCount: own.length }),
  );
  return block(fields.id, { ...fields, datasets });
}

function outputsOf({ sources, outputKind }: Job, token: number): StoredBlock[] {
  const rows = sources.flatMap((source) => [...source.rows]).toSorted();
  const byTenant = Map.groupBy(new Set(rows), (row) => row.split(" ")[0]!);
  const ids = sources.map(({ id }) => id).toSorted();
  const newestMs = Math.max(...ids.map(ulidTimeMs));
  const { shard } = sources[0]!;
  return [...byTenant].map(([tenant, own]) => ({
    id: idOf(newestMs, [...ids, tenant, String(token), String(outputKind.storedLevel)]),
    shard,
    kind: outputKind,
    tenant,
    rows: new Set(own),
    origin: {
      sources: ids,
      outputCount: byTenant.size,
      lineage: mergedLineage(
        sources.filter((source) => own.some((row) => source.rows.has(row))),
        token,
      ),
    },
  }));
}

function idOf(timeMs: number, content: readonly string[]): string {
  return ulidFrom(timeMs, createHash("sha256").update(content.join()).digest().subarray(0, 10));
}
