import { aliasValue, selectsAlias, type Labels, type NameMatcher } from "@hearth/labels";
import { EBPF } from "@hearth/labels/identity";
import { type BlockMeta, fillTemplate, rollupPeriodOf, type BlockKind } from "@hearth/block";
import { InvalidArgumentError } from "@hearth/errors";
import { scaledLimit, type Stepwise } from "@hearth/runtime";
import type { DatasetVisitor } from "../block-index/block-record.ts";
import type { Deletion } from "../deletions/deletion.ts";
import { type DeletionScopes, DescriptorScopes } from "../deletions/deletion-scopes.ts";
import { datasetScope } from "../deletions/deleted-data.ts";
import type { BlockIndex } from "../block-index/block-index.ts";
import type { Partition, SearchRange } from "../block-index/partition.ts";
import { findRows, type ShardRows } from "../block-index/found-rows.ts";
import type {
  DatasetDescriptor,
  SharedDescriptor,
  TypeLabels,
  TypeList,
} from "../block-index/shared-names.ts";

/** The memory that a query needs for a dataset's metadata, besides the name of its service. */
const DATASET_BYTES = 1200;
/** The limit for a list of label sets, in which each set counts with its text and `SET_BYTES`. */
const MAX_LIST_BYTES = 128 * 2 ** 20;
const SET_BYTES = 256;
/** No deletions apply to a rollup (a downsampled copy), because a deletion drops it entirely. */
const ROLLUP_SCOPES = new DescriptorScopes([]);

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
  /** The time in which rollups replace blocks. `RollupWindow` in the proto file has the rules. */
  readonly rollups?: (SearchRange & { readonly except: ReadonlySet<string> }) | undefined;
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
  readonly kind: BlockKind;
  /**
   * The positions of the block's matching datasets. Together with `partition` and `row`, it can be
   * used as a cache key for the result of {@link read}.
   */
  readonly selection: string;
  /** The deletions that may affect rows in the matching datasets, sorted by deletion number. */
  readonly deletions: readonly Deletion[];
  /** The estimated memory of the matching datasets, once they are decoded. */
  readonly memoryBytes: number;
  /** Whether a matching label set is that of an eBPF profiler. */
  readonly hasEbpf: boolean;
  /** Decodes the block's metadata, keeping only the matching datasets, without their label sets. */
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
  scopes: DescriptorScopes,
  query: MetadataQuery,
): Stepwise<MatchingBlock[]> {
  const blocks: MatchingBlock[] = [];
  const descriptors = new DescriptorMatcher(query);
  const { maxMemoryBytes = Infinity } = query;
  let totalBytes = 0;
  const lists = query.rollups ? [...found] : found;
  const rollups = yield* servingRollups(query.rollups ? lists : [], descriptors, query);
  const served = Map.groupBy(
    [...rollups.values()].sort((a, b) => a.startMs - b.startMs),
    ({ tenant }) => tenant,
  );
  for (const { partition, shard, rows } of lists) {
    for (const row of rows) {
      yield;
      const kind = partition.kindOf(row);
      const isRollup = kind.type === "rollup";
      if (isRollup && !rollups.has(partition.idOf(row))) continue;
      // This spares us a look at the datasets of most blocks in a long range.
      const times = { minTimeMs: partition.minTimeOf(row), maxTimeMs: partition.maxTimeOf(row) };
      if (!isRollup && query.tenants.every((tenant) => isServed(times, served.get(tenant), query))) continue;
      const { selection, hidden, deletions, memoryBytes, hasEbpf } = selectDatasets(
        { partition, row },
        descriptors,
        isRollup ? ROLLUP_SCOPES : scopes,
        query,
        isRollup ? undefined : served,
      );
      if (selection === "") continue;
      if ((totalBytes += memoryBytes) > maxMemoryBytes) {
        throw new InvalidArgumentError(
          `the query matches too many datasets: limit_bytes=${maxMemoryBytes} (-query-frontend.max-metadata-size); ` +
            "match fewer services or shorten the time range",
        );
      }
      const read = (): BlockMeta =>
        partition.block(row, query, (descriptor, position) =>
          hidden?.has(position)
            ? undefined
            : descriptors.match(partition.vocabulary.descriptor(descriptor))?.descriptor,
        );
      blocks.push({ partition, row, shard, kind, selection, deletions, memoryBytes, hasEbpf, read });
    }
  }
  return blocks;
}

type ServedSpan = SearchRange & { readonly tenant: string };

/** Returns the time that each rollup in the response serves, by the rollup's ID. */
function* servingRollups(
  found: Iterable<ShardRows>,
  descriptors: DescriptorMatcher,
  query: MetadataQuery,
): Stepwise<Map<string, ServedSpan>> {
  const serving = new Map<string, ServedSpan>();
  for (const { partition, rows } of found) {
    for (const row of rows) {
      yield;
      const period = rollupPeriodOf(partition.kindOf(row), partition.minTimeOf(row));
      if (!period || !query.rollups || query.rollups.except.has(partition.idOf(row))) continue;
      const startMs = Math.max(period.startMs, query.rollups.startMs);
      const endMs = Math.min(period.endMs, query.rollups.endMs);
      if (
        startMs < endMs &&
        selectDatasets({ partition, row }, descriptors, ROLLUP_SCOPES, query).selection !== ""
      )
        serving.set(partition.idOf(row), { tenant: partition.blockRef(row).tenant, startMs, endMs });
    }
  }
  return serving;
}

/**
 * Tells whether rollups replace all of the data that lies within `range`. `served` has the time
 * spans in which they do, in ascending order.
 */
function isServed(
  { minTimeMs, maxTimeMs }: { minTimeMs: number; maxTimeMs: number },
  served: readonly SearchRange[] | undefined,
  range: SearchRange,
): boolean {
  if (!served) return false;
  let untilMs = Math.max(minTimeMs, range.startMs);
  for (const { startMs, endMs } of served) if (startMs <= untilMs && untilMs < endMs) untilMs = endMs;
  return untilMs > maxTimeMs || untilMs >= range.endMs;
}

/** The result of querying the index for label sets. */
export interface LabelResult {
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
): Stepwise<LabelResult> {
  const found: FoundDescriptors = { sure: new Set(), doubtful: new Map() };
  for (const partition of index.partitionsOverlapping(query))
    findDescriptors(partition, scopes, query, found);
  return distinctLabels(found, new DescriptorMatcher(query), query.labelNames);
}

function* distinctLabels(
  found: FoundDescriptors,
  matcher: DescriptorMatcher,
  labelNames: readonly string[],
): Stepwise<LabelResult> {
  const names = new Set(labelNames);
  const isWanted = (label: TypeLabels[number]): boolean => names.size === 0 || names.has(nameOf(label));
  const wantedOfLists = new Map<TypeList, TypeLabels[]>();
  const limitBytes = scaledLimit(MAX_LIST_BYTES);
  const numbers = new Map<string, number>();
  const distinct = new Map<string, Labels>();
  const sure = new Set<string>();
  let sizeBytes = 0;
  for (const descriptor of [...found.sure, ...found.doubtful.keys()]) {
    yield;
    const isSure = found.sure.has(descriptor);
    const coveredSets = isSure ? undefined : found.doubtful.get(descriptor);
    const { list, service } = descriptor;
    let sets = wantedOfLists.get(list);
    if (!sets) wantedOfLists.set(list, (sets = list.types.map(({ labels }) => labels.filter(isWanted))));
    const wanted = fillTemplate({ sets }, service);
    for (const set of matcher.matchingSets(descriptor)) {
      const kept = wanted[set]!;
      if (coveredSets?.[set] === 1 || kept.length === 0) continue;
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
 * Describes how a dataset descriptor (a combination of tenant, service and label sets) matches a
 * query.
 */
interface DescriptorMatch {
  /**
   * The dataset descriptor, without its label sets. Backends take labels from the series instead.
   */
  readonly descriptor: DatasetDescriptor;
  /**
   * The indexes of the matching label sets among all label sets of the dataset descriptor, or
   * undefined if every label set matches.
   */
  readonly sets: readonly number[] | undefined;
  readonly hasEbpf: boolean;
}

/**
 * Matches dataset descriptors against a query. Results are cached, so each descriptor is evaluated
 * only once no matter how many blocks share it.
 */
class DescriptorMatcher {
  readonly #tenants: ReadonlySet<string>;
  readonly #predicates: readonly LabelPredicate[];
  /**
   * The result for each descriptor that has been checked. It is null if the descriptor does not
   * match.
   */
  readonly #decided = new Map<SharedDescriptor, DescriptorMatch | null>();

  constructor(query: MetadataQuery) {
    this.#tenants = new Set(query.tenants);
    this.#predicates = query.predicates;
  }

  match(descriptor: SharedDescriptor): DescriptorMatch | undefined {
    let decided = this.#decided.get(descriptor);
    if (decided === undefined)
      this.#decided.set(
        descriptor,
        (decided = this.#tenants.has(descriptor.tenant) ? this.#decide(descriptor) : null),
      );
    return decided ?? undefined;
  }

  /** Returns the indexes of the descriptor's label sets that match. */
  matchingSets({ service, list: { types } }: SharedDescriptor): number[] {
    const all = types.map((_, set) => set);
    if (this.#predicates.length === 0) return all;
    // Most queries name one service, so this rules out nearly all descriptors.
    const isOther = this.#predicates.some((each) => each.name === "service_name" && !each.matches(service));
    return all.filter((set) => {
      const { labels } = types[set]!;
      return !(isOther && labels.includes("service_name")) && this.#matches(labels, service);
    });
  }

  #decide(descriptor: SharedDescriptor): DescriptorMatch | null {
    const { tenant, service, list } = descriptor;
    const sets = this.matchingSets(descriptor);
    const isWhole = sets.length === list.types.length;
    if (sets.length === 0 && !isWhole) return null;
    const hasEbpf = sets.some((set) => valueIn(list.types[set]!.labels, service, EBPF.name) === EBPF.value);
    return {
      descriptor: { tenant, service, labelSets: NO_LABELS },
      sets: isWhole ? undefined : sets,
      hasEbpf,
    };
  }

  /**
   * The index doesn't record whether a series was renamed (from `wall` to `process_cpu`). If the
   * query asks for an alias, we return every dataset that may have such a series, and leave
   * the rest to the query backend.
   */
  #matches(labels: TypeLabels, service: string): boolean {
    if (this.#matchesAll(labels, service)) return true;
    const type = valueIn(labels, service, "__profile_type__") ?? "";
    return selectsAlias(this.#predicates, type) && this.#matchesAll(labels, service, type);
  }

  /** @param aliasedType - the stored type of the labels, if they are to go by its alias. */
  #matchesAll(labels: TypeLabels, service: string, aliasedType?: string): boolean {
    return this.#predicates.every((predicate) => {
      const { name } = predicate;
      const value = valueIn(labels, service, name);
      if (value !== undefined)
        return predicate.matches(aliasedType ? aliasValue({ name, value }, aliasedType) : value);
      // The index stores this label only for eBPF profiles, so a set without it has none.
      return !(predicate.name === EBPF.name && predicate.operator === "=" && predicate.matches(EBPF.value));
    });
  }
}

function nameOf(label: TypeLabels[number]): string {
  return typeof label === "string" ? label : label.name;
}

/** Returns the value that a label of a profile type has in a service, if the index stores it. */
function valueIn(labels: TypeLabels, service: string, name: string): string | undefined {
  const label = labels.find((each) => nameOf(each) === name);
  // A label that is stored as only its name has the service's name as its value.
  return typeof label === "string" ? service : label?.value;
}

/** Describes which of a block's datasets a query needs to read. */
interface DatasetSelection extends Pick<
  MatchingBlock,
  "selection" | "deletions" | "memoryBytes" | "hasEbpf"
> {
  /**
   * The positions of the datasets that match the query but have been completely deleted or are
   * served by rollups, or undefined if there are none.
   */
  readonly hidden: ReadonlySet<number> | undefined;
}

const NO_LABELS: readonly Labels[] = [];
const NO_DELETIONS: readonly Deletion[] = [];

function selectDatasets(
  at: { readonly partition: Partition; readonly row: number },
  descriptors: DescriptorMatcher,
  scopes: DescriptorScopes,
  range: SearchRange,
  served?: ReadonlyMap<string, readonly SearchRange[]>,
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
    (descriptor, numbers, here) => {
      const match = descriptors.match(partition.vocabulary.descriptor(descriptor))!;
      const isDeletable = scopes.ofDescriptor(partition, descriptor).length > 0;
      const times =
        isInside && !isDeletable && !served?.size ? undefined : partition.datasetTimes(row, numbers);
      if (times && !isInside && !overlaps(times, range)) return;
      const scope = isDeletable && times ? datasetScope(scopes, at, descriptor, times) : undefined;
      const isDeleted =
        scope && (scope.isCovered || match.sets?.every((set) => scope.coveredSets[set] === 1));
      if (isDeleted || (times && isServed(times, served?.get(match.descriptor.tenant), range))) {
        (hidden ??= new Set()).add(here);
        return;
      }
      for (const deletion of scope?.deletions ?? []) (deletions ??= new Map()).set(deletion.number, deletion);
      selection += `${here} `;
      memoryBytes += DATASET_BYTES + 2 * match.descriptor.service.length;
      hasEbpf ||= match.hasEbpf;
    },
    (descriptor) => descriptors.match(partition.vocabulary.descriptor(descriptor)) !== undefined,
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

/** The dataset descriptors that have data in a query's time range. */
interface FoundDescriptors {
  readonly sure: Set<SharedDescriptor>;
  /**
   * The descriptors that were found in datasets from which deletions may have removed all rows.
   * Each has a flag for each of its label sets, which is 1 if the set is certainly gone from all of
   * them.
   */
  readonly doubtful: Map<SharedDescriptor, Uint8Array>;
}

/**
 * Finds the descriptors of the query's tenants that have data in its time range. Usually it is
 * enough to check the overall time range of each descriptor. Individual blocks are scanned only if
 * a descriptor lies partly outside the query's range or is affected by deletions. The scan stops as
 * soon as it has found data for all the remaining descriptors.
 */
function findDescriptors(
  partition: Partition,
  scopes: DeletionScopes,
  query: MetadataQuery,
  { sure, doubtful }: FoundDescriptors,
): void {
  const tenants = new Set(query.tenants);
  const unsettled = new Set<number>();
  for (let number = 0; number < partition.vocabulary.descriptorCount; number++) {
    const descriptor = partition.vocabulary.descriptor(number);
    if (sure.has(descriptor) || !tenants.has(descriptor.tenant)) continue;
    const overlap = partition.descriptorOverlap(number, query);
    if (overlap === "outside") continue;
    if (overlap === "inside" && scopes.ofDescriptor(partition, number).length === 0) sure.add(descriptor);
    else unsettled.add(number);
  }
  if (unsettled.size === 0) return;
  for (const row of rowsIn(findRows([partition], query))) {
    if (partition.isRollup(row)) continue;
    const visit: DatasetVisitor = (number, numbers) => {
      const times = partition.datasetTimes(row, numbers);
      if (!overlaps(times, query)) return;
      const descriptor = partition.vocabulary.descriptor(number);
      const covered = datasetScope(scopes, { partition, row }, number, times)?.coveredSets;
      if (covered) {
        doubtful.set(
          descriptor,
          doubtful.get(descriptor)?.map((flag, set) => flag & covered[set]!) ?? covered,
        );
      } else {
        sure.add(descriptor);
        unsettled.delete(number);
      }
    };
    partition.forEachDataset(row, visit, (number) => unsettled.has(number));
    if (unsettled.size === 0) return;
  }
}
