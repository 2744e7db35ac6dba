/** Simplified blocks for tests: their content is a JSON list of rows. */
import { createHash } from "node:crypto";

import { type BlockMeta, type SourceFault, nextKind } from "@hearth/block";
import { Code, DomainError, failureClassOf, isRetryable } from "@hearth/errors";
import { blockObjectKey, ObjectNotFoundError, type ObjectStore } from "@hearth/object-store";

import type { CompactionJob } from "../../src/jobs/job.ts";
import type { Merged, MergedOutput, Merger } from "../../src/merge/merger.ts";
import { blockMeta } from "./jobs.ts";

/** A row of a text block, in the form `tenant/name`. The same row may appear in several blocks. */
export type Row = string;

export interface TextBlock {
  readonly meta: BlockMeta;
  readonly bytes: Uint8Array;
}

/**
 * Builds a text block that contains the given rows.
 *
 * @param place.tenant - the block's tenant, or an empty string if the block is a segment.
 */
export function textBlock(
  place: Pick<BlockMeta, "id" | "tenant" | "shard" | "kind">,
  rows: readonly Row[],
): TextBlock {
  const bytes = new Uint8Array(Buffer.from(JSON.stringify(rows)));
  const tenants = [...new Set(rows.map(tenantOf))].sort();
  const datasets = tenants.map((tenant) => ({
    tenant,
    service: "api",
    minTimeMs: 0,
    maxTimeMs: 0,
    offset: 0,
    sizeBytes: bytes.length,
    sections: [],
    labelSets: [],
    seriesCount: 1,
    rowCount: rows.filter((row) => tenantOf(row) === tenant).length,
    sampleCount: 1,
    stacktraceCount: 1,
    symbolBytes: 100,
  }));
  return { meta: blockMeta({ ...place, sizeBytes: bytes.length, datasets }), bytes };
}

/**
 * Decodes the rows of a text block.
 *
 * @throws {SyntaxError} if the bytes are not a text block.
 */
export function rowsOf(bytes: Uint8Array): Row[] {
  return JSON.parse(Buffer.from(bytes).toString()) as Row[];
}

/**
 * A fake merger that reads and merges text blocks, which are simplified blocks that hold a JSON
 * list of rows.
 */
export class TextMerger implements Merger {
  readonly #store: ObjectStore;
  /** A hook that each merge awaits before it finishes, which lets a test keep the merge running. */
  readonly #pause: (job: CompactionJob, signal: AbortSignal) => Promise<void>;

  constructor(store: ObjectStore, pause: (job: CompactionJob, signal: AbortSignal) => Promise<void>) {
    this.#store = store;
    this.#pause = pause;
  }

  async merge<T>(job: CompactionJob, use: (merged: Merged) => Promise<T>, signal: AbortSignal): Promise<T> {
    return use(await this.#merge(job, signal));
  }

  /** Text blocks have no checksums. */
  async verify(): Promise<SourceFault[]> {
    return [];
  }

  async #merge(job: CompactionJob, signal: AbortSignal): Promise<Merged> {
    const rows: Row[] = [];
    const faults: SourceFault[] = [];
    for (const source of job.sources) {
      try {
        rows.push(...rowsOf(await this.#store.get(blockObjectKey(source), signal)));
      } catch (error) {
        if (isRetryable(error)) throw error;
        faults.push(faultOf(source, error));
      }
    }
    await this.#pause(job, signal);
    return faults.length > 0 ? { type: "faults", faults } : merged(job, rows);
  }
}

function faultOf({ id }: BlockMeta, error: unknown): SourceFault {
  if (error instanceof DomainError && error.code === Code.Canceled) throw error;
  if (failureClassOf(error) === "transient") return { block: id, kind: "unreadable", reason: String(error) };
  const isMissing = error instanceof ObjectNotFoundError;
  return { block: id, kind: isMissing ? "missing" : "corrupt", reason: String(error) };
}

function merged(job: CompactionJob, rows: readonly Row[]): Merged {
  const distinct = [...new Set(rows)].sort();
  const tenants = [...new Set(distinct.map(tenantOf))];
  const outputs = tenants.map((tenant) =>
    output(
      job,
      tenant,
      distinct.filter((row) => tenantOf(row) === tenant),
    ),
  );
  const duplicateRows = rows.length - distinct.length;
  return { type: "merged", outputs, duplicateRows, deletedRows: new Map(), summedRows: 0 };
}

/**
 * Builds the output block for one tenant. As in a real merge, the block ID is derived from the
 * timestamp of the newest source block and from the merged content.
 */
function output(job: CompactionJob, tenant: string, rows: readonly Row[]): MergedOutput {
  const newest =
    job.sources
      .map(({ id }) => id)
      .sort()
      .at(-1) ?? "";
  const hash = createHash("sha256")
    .update(JSON.stringify([job.sources.map(({ id }) => id), tenant, rows]))
    .digest("hex")
    .toUpperCase();
  const id = newest.slice(0, 10) + hash.slice(0, 16);
  const { meta, bytes } = textBlock({ id, tenant, shard: job.shard, kind: nextKind(job.kind) }, rows);
  return { meta, content: { type: "memory", bytes } };
}

function tenantOf(row: Row): string {
  return row.slice(0, row.indexOf("/"));
}
