import { asksForFormerName, formerValue, labelValue, type Labels, type NameMatcher } from "@hearth/labels";
import { EBPF } from "@hearth/labels/identity";
import { type BlockMeta, DAY_SUMMARY_LEVEL } from "@hearth/block";
import { InvalidArgumentError } from "@hearth/errors";
import { allowance, type Stepwise } from "@hearth/runtime";
import type { Deletion } from "../deletions/deletion.ts";
import type { DeletionScopes, KindScopes } from "../deletions/deletion-scopes.ts";
import { datasetScope } from "../deletions/visible-data.ts";
import type { BlockIndex } from "../block-index/block-index.ts";
import type { Partition, SearchRange } from "../block-index/partition.ts";
import { findRows, type ShardRows } from "../block-index/found-rows.ts";
import type { DatasetKind } from "../block-index/vocabulary.ts";

/** The memory that a query needs for a dataset's metadata, besides the name of its service. */
const DATASET_BYTES = 1200;
/** The limit for a list of label sets, in which each set counts with its text and `SET_BYTES`. */
const MAX_LIST_BYTES = 128 * 2 ** 20;
const SET_BYTES = 256;

/** A condition on one label. */
export type LabelPredicate = NameMatcher;

export interface MetadataQuery extends SearchRange {
  readonly tenants: readonly string[];
  /**
   * The label conditions, all of which must match. If the index does not store a label for a
   * dataset, the metastore skips the conditions on that label. The skipped conditions are evaluated
   * later, when the block is read.
   */
  readonly predicates: readonly LabelPredicate[];
  /** Whether to include the summaries of days that lie within the range. */
  readonly daySummaries?: boolean;
  /** The limit for the sum of {@link MatchingBlock.memoryBytes}. */
  readonly maxMemoryBytes?: number;
}

/**
 * A block that may contain matching profiles. Its metadata is decoded on demand, since the caller
 * may have it cached.
 */
export interface MatchingBlock {
  readonly partition: Partition;
  readonly row: number;
  readonly shard: number;
  readonly level: number;
  /**
   * A string that identifies which of the block's datasets and label sets matched. Together with
   * `partition` and `row`, it can be used as a cache key for the result of {@link read}.
   */
  readonly selection: string;
  /** The deletions that may affect rows in the matching datasets, sorted by deletion number. */
  readonly deletions: readonly Deletion[];
  /** The estimated memory of the matching datasets, once they are decoded. */
  readonly memoryBytes: number;
  /** Whether a matching label set is that of an eBPF profiler. */
  readonly hasEbpf: boolean;
  /** Decodes the block's metadata, keeping only the matching datasets and label sets. */
  read(): BlockMeta;
}

/**
 * Returns the blocks that may contain matching profiles, sorted by shard and then by ID. A dataset
 * is omitted if all of its matching rows have been deleted.
 *
 * The result reflects the blocks and deletions at the moment of the call. The state may change
 * between the steps, and before the blocks are read.
 *
 * @throws {InvalidArgumentError} from a step, if the blocks exceed `maxMemoryBytes`.
 */
export function queryMetadata(
  index: BlockIndex,
  scopes: DeletionScopes,
  query: MetadataQuery,
): Stepwise<MatchingBlock[]> {
  return matchBlocks(findRows(index.partitionsOverlapping(query), query), scopes.now(), query);
}

function* matchBlocks(
  found: Iterable<ShardRows>,
  scopes: KindScopes,
  query: MetadataQuery,
): Stepwise<MatchingBlock[]> {
  const blocks: MatchingBlock[] = [];
  const matchers = new Map<Partition, KindMatcher>();
  const { maxMemoryBytes = Infinity } = query;
  let totalBytes = 0;
  for (const { partition, shard, rows } of found) {
    const kinds = matchers.get(partition) ?? new KindMatcher(partition, query);
    matchers.set(partition, kinds);
    for (const row of rows) {
      yield;
      const { selection, hidden, deletions, memoryBytes, hasEbpf } = selectDatasets(
        { partition, row },
        kinds,
        scopes,
        query,
      );
      if (selection === "") continue;
      const level = partition.levelOf(row);
      if (level === DAY_SUMMARY_LEVEL && !(query.daySummaries && partition.rowIsInside(row, query))) continue;
      if ((totalBytes += memoryBytes) > maxMemoryBytes) {
        throw new InvalidArgumentError(
          `the query matches too many datasets: limit_bytes=${maxMemoryBytes} (-query-frontend.max-metadata-size); ` +
            "match fewer services or shorten the time range",
        );
      }
      const read = (): BlockMeta =>
        partition.block(row, query, (kind, position) =>
          hidden?.has(position) ? undefined : kinds.match(kind)?.kind,
        );
      blocks.push({ partition, row, shard, level, selection, deletions, memoryBytes, hasEbpf, read });
    }
  }
  return blocks;
}

/** The result of querying the index for label sets. */
export interface LabelAnswer {
  readonly labelSets: readonly Labels[];
  /**
   * True if some of the label sets were found only in partially deleted datasets. It is then
   * possible that all rows with those label sets have been deleted.
   */
  readonly mayBeDeleted: boolean;
}

/**
 * Returns the distinct label sets of the matching datasets. If `labelNames` is not empty, only the
 * labels with those names are kept. A label set is omitted if the index shows that all of its rows
 * have been deleted. The result reflects the state at the moment of the call.
 *
 * @throws {InvalidArgumentError} from a step, if the list is too large.
 */
export function queryLabels(
  index: BlockIndex,
  scopes: DeletionScopes,
  query: MetadataQuery & { labelNames: readonly string[] },
): Stepwise<LabelAnswer> {
  const partitions = index.partitionsOverlapping(query);
  const found = partitions.flatMap((partition) => labelSetsInRange(partition, scopes, query));
  return distinctLabels(found, query.labelNames);
}

function* distinctLabels(
  found: readonly FoundLabels[],
  labelNames: readonly string[],
): Stepwise<LabelAnswer> {
  const names = labelNames.length > 0 ? new Set(labelNames) : undefined;
  const limitBytes = allowance(MAX_LIST_BYTES);
  const numbers = new Map<string, number>();
  const distinct = new Map<string, Labels>();
  const sure = new Set<string>();
  let sizeBytes = 0;
  for (const { labelSets, isSure } of found) {
    yield;
    for (const labels of labelSets) {
      const kept = names ? labels.filter((label) => names.has(label.name)) : labels;
      if (kept.length === 0) continue;
      const key = labelKey(kept, numbers);
      if (isSure) sure.add(key);
      if (distinct.has(key)) continue;
      distinct.set(key, kept);
      sizeBytes += kept.reduce((sum, { name, value }) => sum + name.length + value.length, SET_BYTES);
    }
    if (sizeBytes > limitBytes) {
      throw new InvalidArgumentError(
        `the list of services and profile types is too large: limit_bytes=${limitBytes} (follows the metastore's -memory-limit); ` +
          "shorten the time range",
      );
    }
  }
  return { labelSets: [...distinct.values()], mayBeDeleted: sure.size < distinct.size };
}

/**
 * Builds a string key that uniquely identifies a label set. It refers to strings by their number in
 * `numbers`, because a long name may recur in thousands of sets.
 */
function labelKey(labels: Labels, numbers: Map<string, number>): string {
  const numberOf = (text: string): number => numbers.get(text) ?? numbers.set(text, numbers.size).size - 1;
  let key = "";
  for (const { name, value } of labels) key += `${numberOf(name)} ${numberOf(value)} `;
  return key;
}

/**
 * Describes how a dataset kind (a combination of tenant, service and label sets) matches a query.
 */
interface KindMatch {
  /** The dataset kind, with only the label sets that match the query. */
  readonly kind: DatasetKind;
  /**
   * The indexes of the matching label sets among all label sets of the dataset kind, or undefined
   * if every label set matches.
   */
  readonly sets: readonly number[] | undefined;
  /**
   * `sets` formatted as a string for use in cache keys, or an empty string if all label sets match.
   */
  readonly narrowing: string;
  readonly hasEbpf: boolean;
}

/**
 * Matches dataset kinds against a query. Results are cached, so each kind is evaluated only once no
 * matter how many blocks share it.
 */
class KindMatcher {
  readonly #partition: Partition;
  readonly #tenants: ReadonlySet<string>;
  readonly #predicates: readonly LabelPredicate[];
  /**
   * The cached match result for each dataset kind, indexed by the kind's number. An element is null
   * if the kind does not match the query, and undefined if the kind has not been checked yet.
   */
  readonly #decided: (KindMatch | null | undefined)[] = [];

  constructor(partition: Partition, query: MetadataQuery) {
    this.#partition = partition;
    this.#tenants = new Set(query.tenants);
    this.#predicates = query.predicates;
  }

  readonly isMatch = (kindNumber: number): boolean => this.match(kindNumber) !== undefined;

  match(kindNumber: number): KindMatch | undefined {
    const known = this.#decided[kindNumber];
    const decided = known === undefined ? (this.#decided[kindNumber] = this.#decide(kindNumber)) : known;
    return decided ?? undefined;
  }

  #decide(kindNumber: number): KindMatch | null {
    const kind = this.#partition.vocabulary.kind(kindNumber);
    if (!this.#tenants.has(kind.tenant)) return null;
    const matching = [...kind.labelSets.keys()].filter((i) => this.#matches(kind.labelSets[i]!));
    const labelSets = matching.map((i) => kind.labelSets[i]!);
    const hasEbpf = labelSets.some((labels) => labelValue(labels, EBPF.name) === EBPF.value);
    if (matching.length === kind.labelSets.length) return { kind, sets: undefined, narrowing: "", hasEbpf };
    if (matching.length === 0) return null;
    return { kind: { ...kind, labelSets }, sets: matching, narrowing: `(${matching.join()})`, hasEbpf };
  }

  /**
   * The index doesn't record whether a series was renamed. If the query asks for a former name, we
   * return every dataset that may have such a series, and leave the rest to the query backend.
   */
  #matches(labels: Labels): boolean {
    if (this.#matchesAll(labels)) return true;
    if (!asksForFormerName(this.#predicates, labelValue(labels, "__profile_type__"))) return false;
    return this.#matchesAll(labels.map(({ name, value }) => ({ name, value: formerValue(name, value) })));
  }

  #matchesAll(labels: Labels): boolean {
    return this.#predicates.every((predicate) => {
      const label = labels.find(({ name }) => name === predicate.name);
      return label === undefined || predicate.matches(label.value);
    });
  }
}

/** Describes which of a block's datasets a query needs to read. */
interface DatasetSelection {
  /**
   * The selection, encoded as a string. For each matching dataset, it holds the dataset's position
   * and which label sets matched (see {@link KindMatch.narrowing}). The string is empty if no
   * dataset matches.
   */
  readonly selection: string;
  /**
   * The positions of the datasets that match the query but have been completely deleted, or
   * undefined if there are none.
   */
  readonly hidden: ReadonlySet<number> | undefined;
  /** The deletions that may affect rows in the selected datasets. */
  readonly deletions: readonly Deletion[];
  readonly memoryBytes: number;
  readonly hasEbpf: boolean;
}

const NO_DELETIONS: readonly Deletion[] = [];

function selectDatasets(
  at: { readonly partition: Partition; readonly row: number },
  kinds: KindMatcher,
  scopes: KindScopes,
  range: SearchRange,
): DatasetSelection {
  const { partition, row } = at;
  const isInside = partition.rowIsInside(row, range);
  let selection = "";
  let memoryBytes = 0;
  let hasEbpf = false;
  let hidden: Set<number> | undefined;
  let deletions: Map<number, Deletion> | undefined;
  partition.forEachDataset(
    row,
    (kind, numbers, here) => {
      const match = kinds.match(kind)!;
      const isDeletable = scopes.ofKind(partition, kind).length > 0;
      const times = isInside && !isDeletable ? undefined : partition.datasetTimes(row, numbers);
      if (times && !isInside && !overlaps(times, range)) return;
      const scope = isDeletable && times ? datasetScope(scopes, at, kind, times) : undefined;
      if (scope && (scope.isCovered || match.sets?.every((set) => scope.coveredSets[set] === 1))) {
        (hidden ??= new Set()).add(here);
        return;
      }
      for (const deletion of scope?.deletions ?? []) (deletions ??= new Map()).set(deletion.number, deletion);
      selection += `${here}${match.narrowing} `;
      memoryBytes += DATASET_BYTES + 2 * match.kind.service.length;
      hasEbpf ||= match.hasEbpf;
    },
    kinds.isMatch,
  );
  const sorted = deletions ? [...deletions.values()].sort((a, b) => a.number - b.number) : NO_DELETIONS;
  return { selection, hidden, deletions: sorted, memoryBytes, hasEbpf };
}

function overlaps(times: { minTimeMs: number; maxTimeMs: number }, range: SearchRange): boolean {
  return times.minTimeMs < range.endMs && times.maxTimeMs >= range.startMs;
}

function* rowsIn(found: Iterable<ShardRows>): Generator<number> {
  for (const { rows } of found) yield* rows;
}

/**
 * Label sets found in the query's time range. `isSure` is false if deletions may have removed all
 * rows that have these labels.
 */
interface FoundLabels {
  readonly labelSets: readonly Labels[];
  readonly isSure: boolean;
}

/**
 * Finds the matching label sets that have data in the query's time range. Usually it is enough to
 * check the overall time range of each dataset kind. Individual blocks are scanned only if a kind
 * lies partly outside the query's range or is affected by deletions. The scan stops as soon as it
 * has found data for all the remaining label sets.
 */
function labelSetsInRange(partition: Partition, scopes: DeletionScopes, query: MetadataQuery): FoundLabels[] {
  const matcher = new KindMatcher(partition, query);
  const found: FoundLabels[] = [];
  const unsettled = new Map<number, readonly number[]>();
  for (let number = 0; number < partition.vocabulary.extent.kindCount; number++) {
    const place = partition.kindPlace(number, query);
    const match = place === "outside" ? undefined : matcher.match(number);
    if (!match) continue;
    const isDeletable = scopes.ofKind(partition, number).length > 0;
    if (place === "inside" && !isDeletable) {
      found.push({ labelSets: match.kind.labelSets, isSure: true });
    } else {
      unsettled.set(number, match.sets ?? [...match.kind.labelSets.keys()]);
    }
  }
  return unsettled.size > 0 ? found.concat(settle(partition, scopes, query, unsettled)) : found;
}

/**
 * Scans individual blocks to find out which of the given label sets have data in the query's time
 * range.
 *
 * @param unsettled - the indexes of the label sets to check, keyed by kind number. A kind is
 *   removed from this map once it is known to have data.
 */
function settle(
  partition: Partition,
  scopes: DeletionScopes,
  query: MetadataQuery,
  unsettled: Map<number, readonly number[]>,
): FoundLabels[] {
  const found: FoundLabels[] = [];
  for (const row of rowsIn(findRows([partition], query))) {
    if (partition.levelOf(row) === DAY_SUMMARY_LEVEL) continue;
    partition.forEachDataset(row, (number, numbers) => {
      const sets = unsettled.get(number);
      if (!sets) return;
      const times = partition.datasetTimes(row, numbers);
      if (!overlaps(times, query)) return;
      const scope = datasetScope(scopes, { partition, row }, number, times);
      const all = partition.vocabulary.kind(number).labelSets;
      const labelSets = sets.filter((set) => scope?.coveredSets[set] !== 1).map((set) => all[set]!);
      found.push({ labelSets, isSure: !scope });
      if (!scope) unsettled.delete(number);
    });
    if (unsettled.size === 0) break;
  }
  return found;
}
