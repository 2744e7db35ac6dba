import { ulidFrom, ulidTimeMs } from "@hearth/runtime";
import { BlockWriter } from "../block-writer.ts";
import { namesProblem } from "../indexed-labels.ts";
import type { MergedBlock, MergeSource } from "../merge/block-merge.ts";
import type { ByteSink } from "../byte-sink.ts";
import type { RollupPeriod } from "../block-kind.ts";
import { ServiceRollup } from "./service-rollup.ts";

export interface RollupInput<Sink extends ByteSink> {
  /** All blocks of one tenant that overlap the period. None may be a segment. */
  readonly sources: readonly MergeSource[];
  readonly period: RollupPeriod;
  readonly openSink: () => Sink;
  /**
   * Ten random bytes for the ID, which must be new: a period may be rolled up again from the same
   * blocks, while the object of its last rollup is being removed.
   */
  readonly entropy: Uint8Array;
  /** The memory that the job may take. With less, it keeps fewer samples and labels. */
  readonly memoryBytes: number;
  /** The newest version of the format that the block may have. By default, any. */
  readonly maxFormatVersion?: number;
}

/**
 * Builds a rollup: a downsampled copy of a tenant's profiles of one period, in which each profile
 * counts once. It applies no deletions.
 *
 * @returns undefined if the period has no profiles, or more profile types than the index allows.
 * @throws {FaultySourcesError} with the first source that is missing, corrupt or unreadable.
 * @remarks This function is CPU-bound, so call it in a worker thread.
 */
export async function rollUp<Sink extends ByteSink>(
  input: RollupInput<Sink>,
  signal: AbortSignal,
): Promise<MergedBlock<Sink> | undefined> {
  const { sources, period } = input;
  const { tenant } = sources[0]!.meta;
  const shard = Math.min(...sources.map(({ meta }) => meta.shard));
  const sink = input.openSink();
  const writer = new BlockWriter({ tenant, shard, kind: period.kind, createdBy: "" }, sink, input);
  const all = sources
    .flatMap(({ meta: { id, kind, datasets }, reader }) =>
      datasets.map((meta) => ({ block: id, kind, meta, reader })),
    )
    .filter(({ meta }) => meta.minTimeMs < period.endMs && meta.maxTimeMs >= period.startMs)
    .sort((a, b) => a.meta.minTimeMs - b.meta.minTimeMs || (a.block < b.block ? -1 : 1));
  for (const datasets of Map.groupBy(all, ({ meta }) => meta.service).values())
    await new ServiceRollup(datasets, input, signal).writeTo(writer);
  if (writer.datasets.length === 0 || writer.datasets.some(namesProblem)) return undefined;
  const timeMs = Math.max(...sources.map(({ meta }) => ulidTimeMs(meta.id)));
  // The block lists no sources (`origin`), or it would be mistaken for their replacement.
  return { meta: writer.finish(ulidFrom(timeMs, input.entropy)), sink };
}
