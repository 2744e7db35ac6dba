import { labelValue } from "@hearth/labels";
import { throwIfAborted, ulidFrom, ulidTimeMs } from "@hearth/runtime";
import { type DatasetMeta, hasSection, type SectionKind } from "../block-meta.ts";
import { BlockWriter, type BlockWriterOptions } from "../block-writer.ts";
import { fetchParts, fetchSections, type RangeReader } from "../dataset-reader.ts";
import type { MergedBlock, MergeSource } from "../merge/block-merge.ts";
import { faultOf, FaultySourcesError } from "../merge/faulty-sources-error.ts";
import type { PartSink } from "../part-sink.ts";
import { marksIntersect, marksWithin, overlapOf, profileMarks, type TimeSpan } from "../profile-ends.ts";
import { decodeProfiles } from "../sections/profiles-section.ts";
import { decodeSeriesSection } from "../sections/series-section.ts";
import { PROFILE_TYPE_LABEL } from "../type-sums.ts";
import { type Addend, DaySum } from "./day-sum.ts";
import { DAY_SUMMARY_LEVEL, dayOf, MIN_COVERED_BYTES, MIN_COVERED_COUNT } from "./days.ts";
import { decodeSummary, summaryParts } from "../summary/read-summary.ts";
import { decodeSummaryHead, type SummaryHead } from "../summary/summary-head.ts";

/** Queries may read a sum whole, so it stays within this: 2.8 million nodes of a CPU profile. */
const MAX_SUM_BYTES = 128 * 2 ** 20;
/** The rest of a job's memory is for spare room in arrays, and for the next summary to add. */
const SUM_SHARE = 0.6;

export interface DayInput<Sink extends PartSink> extends Pick<
  BlockWriterOptions,
  "firstPageNodes" | "maxFormatVersion"
> {
  /** Blocks of one tenant and shard, whose newest profiles are of the same day. */
  readonly sources: readonly MergeSource[];
  readonly openSink: () => Sink;
  /**
   * Ten random bytes for the ID. A day may be summed up again from the same blocks, while the
   * object of its last summary is being removed.
   */
  readonly entropy: Uint8Array;
  /** The memory that the job may take. */
  readonly memoryBytes: number;
  /** The smallest size and number of datasets that are added up. Only tests change them. */
  readonly least?: { readonly sizeBytes: number; readonly count: number };
}

/** A dataset in one of the sources. */
interface Stored {
  readonly block: string;
  readonly meta: DatasetMeta;
  readonly reader: RangeReader;
}

interface Candidate extends Stored {
  readonly head: SummaryHead;
}

/**
 * Adds up the stored summaries of a day's large datasets, by service. No samples are read. If the
 * sum of a service outgrows its memory, the remaining datasets start another one.
 *
 * @returns the new block, or undefined if nothing is worth adding up.
 * @throws {FaultySourcesError} with the first source that is missing, damaged or unreadable.
 * @remarks This function is CPU-bound, so call it in a worker thread.
 */
export async function sumUpDay<Sink extends PartSink>(
  input: DayInput<Sink>,
  signal: AbortSignal,
): Promise<MergedBlock<Sink> | undefined> {
  const { sources, least = { sizeBytes: MIN_COVERED_BYTES, count: MIN_COVERED_COUNT } } = input;
  const limits = { minCount: least.count, sumBytes: Math.min(MAX_SUM_BYTES, SUM_SHARE * input.memoryBytes) };
  const { tenant, shard, maxTimeMs } = sources[0]!.meta;
  const sink = input.openSink();
  const writer = new BlockWriter({ tenant, shard, level: DAY_SUMMARY_LEVEL, createdBy: "" }, sink, input);
  const all = sources.flatMap(({ meta: { id, datasets }, reader }) =>
    datasets.map((meta) => ({ block: id, meta, reader })),
  );
  for (const datasets of Map.groupBy(all, ({ meta }) => meta.service).values()) {
    // We leave out data that begins before midnight, so that queries can be divided by day.
    const large = datasets.filter(
      ({ meta }) =>
        meta.sizeBytes >= least.sizeBytes &&
        hasSection(meta, "summary") &&
        dayOf(meta.minTimeMs) === dayOf(maxTimeMs),
    );
    if (large.length < least.count) continue;
    const addends = withCommonTypes(await withoutCopies(large, datasets, signal));
    await writeSums(addends, writer, limits, signal);
  }
  if (writer.datasets.length === 0) return undefined;
  const timeMs = Math.max(...sources.map(({ meta }) => ulidTimeMs(meta.id)));
  // The block has no origin, since nothing may take it for a replacement of its sources.
  return { meta: writer.finish(ulidFrom(timeMs, input.entropy)), sink };
}

/**
 * Returns the datasets that have no profile in common with any other of `all`. Both sides of a copy
 * are left out, because queries cannot use a sum with one side while the other is read beside it.
 */
async function withoutCopies(
  datasets: readonly Stored[],
  all: readonly Stored[],
  signal: AbortSignal,
): Promise<Candidate[]> {
  const heads = new Map<Stored, SummaryHead>();
  for (const own of datasets) heads.set(own, await readSection(own, "summary", decodeSummaryHead, signal));
  const marksOf = async (own: Stored, span: TimeSpan): Promise<Uint32Array> => {
    const ends = heads.get(own)?.ends;
    const counts = { series: own.meta.seriesCount, samples: own.meta.sampleCount };
    const ofRows = (bytes: Uint8Array): Uint32Array => profileMarks(decodeProfiles(bytes, counts).rows, span);
    return (ends && marksWithin(ends, span)) ?? readSection(own, "profiles", ofRows, signal);
  };
  const hasCopies = async (own: Stored): Promise<boolean> => {
    for (const other of all) {
      const span = other !== own && overlapOf(own.meta, other.meta);
      if (span && marksIntersect(await marksOf(own, span), await marksOf(other, span))) return true;
    }
    return false;
  };
  const candidates: Candidate[] = [];
  for (const [own, head] of heads) if (!(await hasCopies(own))) candidates.push({ ...own, head });
  return candidates.sort((a, b) => a.meta.minTimeMs - b.meta.minTimeMs);
}

/**
 * A sum must include all rows of its type. If a few datasets lack the summary of a type, they are
 * left out. If more than a quarter do, the type is left out instead.
 */
function withCommonTypes(candidates: readonly Candidate[]): (Candidate & Addend)[] {
  const lacking = Map.groupBy(
    candidates.flatMap((own) => unsummedTypes(own).map((type) => ({ type, own }))),
    ({ type }) => type,
  );
  const isWanted = (type: string): boolean => 4 * (lacking.get(type)?.length ?? 0) <= candidates.length;
  return candidates
    .filter((own) => !unsummedTypes(own).some(isWanted))
    .map((own) => ({ ...own, types: own.head.types.filter(({ profileType }) => isWanted(profileType)) }))
    .filter(({ types }) => types.length > 0);
}

function unsummedTypes({ meta, head }: Candidate): string[] {
  const summed = new Set(head.types.map(({ profileType }) => profileType));
  const types = new Set(meta.labelSets.map((labels) => labelValue(labels, PROFILE_TYPE_LABEL)));
  return [...types].filter((type) => !summed.has(type));
}

async function writeSums(
  addends: readonly (Candidate & Addend)[],
  writer: BlockWriter,
  { minCount, sumBytes }: { minCount: number; sumBytes: number },
  signal: AbortSignal,
): Promise<void> {
  let sum = new DaySum();
  const close = (): void => {
    if (sum.datasetCount >= minCount) sum.writeTo(writer);
    sum = new DaySum();
  };
  for (const addend of addends) {
    const { block, meta, head, reader } = addend;
    if (sum.bytesWith(addend) > sumBytes) close();
    if (sum.bytesWith(addend) > sumBytes) continue;
    await sum.add(addend, await readSection(addend, "series", decodeSeriesSection, signal), (type) =>
      blaming(block, signal, async () => {
        const parts = summaryParts(meta, [head.frames, ...type.pages], block);
        return decodeSummary(await fetchParts(parts, reader, signal), type, block);
      }),
    );
  }
  close();
}

function readSection<T>(
  { block, meta, reader }: Stored,
  kind: SectionKind,
  decode: (bytes: Uint8Array) => T,
  signal: AbortSignal,
): Promise<T> {
  return blaming(block, signal, async () =>
    decode((await fetchSections(meta, [kind], { reader, block }, signal)).get(kind)!),
  );
}

async function blaming<T>(block: string, signal: AbortSignal, read: () => Promise<T>): Promise<T> {
  try {
    return await read();
  } catch (error) {
    throwIfAborted(signal);
    const fault = faultOf(block, error);
    throw fault ? new FaultySourcesError([fault], { cause: error }) : error;
  }
}
