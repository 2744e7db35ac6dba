import { INDEXED_LABELS } from "@hearth/block";
import type { CompiledDeletion } from "@hearth/block/deletions";
import type { Labels } from "@hearth/labels";
import { ulidTimeMs } from "@hearth/runtime";
import type { Partition } from "../block-index/partition.ts";
import type { DatasetDescriptor } from "../block-index/shared-names.ts";
import type { Deletion } from "./deletion.ts";
import type { DeletionTable } from "./deletion-table.ts";
import type { BlockRef } from "../block-index/block-ref.ts";

/**
 * Describes how a deletion affects the datasets of one descriptor. A descriptor is a combination of
 * tenant, service and label sets.
 */
export interface DescriptorScope<D extends CompiledDeletion = Deletion> {
  readonly deletion: D;
  /**
   * One flag for each label set in the dataset descriptor. A flag is 1 if the deletion matches
   * every series that has those labels.
   */
  readonly coveredSets: Uint8Array;
  /** Whether the deletion matches every series in datasets of this descriptor. */
  readonly isWhole: boolean;
}

/** How deletions affect a block. Each block is one row of an index partition, hence the name. */
export interface RowScope {
  /**
   * The deletions that may match some of the block's rows but have not been applied to the block
   * yet. The list is sorted by deletion number and is never empty.
   */
  readonly deletions: readonly Deletion[];
  /**
   * Whether the entire block is deleted, meaning that each of its datasets is fully covered by one
   * of the deletions.
   */
  readonly isCovered: boolean;
}

/** The time range that some data covers, in Unix milliseconds. Both ends are inclusive. */
export interface DataTimes {
  readonly minTimeMs: number;
  readonly maxTimeMs: number;
}

const NONE: readonly DescriptorScope[] = [];

/**
 * Determines which deletions affect a dataset, using only the information in the index: the tenant,
 * service and profile types. Matchers on other labels are evaluated later, when the block is read.
 * Many blocks repeat the same combination of these values (a dataset descriptor), so results are
 * cached per descriptor.
 */
export class DeletionScopes {
  readonly #table: DeletionTable;
  readonly #select: () => Iterable<Deletion>;
  #current: { readonly version: number; readonly scopes: DescriptorScopes } | undefined;

  /**
   * @param select - returns the deletions to consider, by default those that are in force (not yet
   * ended).
   */
  constructor(table: DeletionTable, select = (): Iterable<Deletion> => table.inForce()) {
    this.#table = table;
    this.#select = select;
  }

  /** Returns the scopes of the deletions as they are now. Later changes don't affect them. */
  now(): DescriptorScopes {
    const { version } = this.#table;
    if (this.#current?.version !== version)
      this.#current = { version, scopes: new DescriptorScopes(this.#select()) };
    return this.#current.scopes;
  }

  /** See {@link DescriptorScopes.ofDescriptor}. */
  ofDescriptor(partition: Partition, descriptorNumber: number): readonly DescriptorScope[] {
    return this.now().ofDescriptor(partition, descriptorNumber);
  }

  /** Returns how deletions affect the block in `row`, or undefined if no deletion affects it. */
  ofRow(partition: Partition, row: number): RowScope | undefined {
    if (this.now().isEmpty) return undefined;
    // Deduplicate by deletion number rather than by object identity. Scopes are cached separately
    // for each dataset descriptor, so they can hold different versions of the same deletion.
    const found = new Map<number, Deletion>();
    let isCovered = true;
    partition.forEachDataset(row, (descriptor, numbers) => {
      const scopes = this.ofDescriptor(partition, descriptor);
      const times = scopes.length > 0 ? partition.datasetTimes(row, numbers) : undefined;
      const touching = times ? scopes.filter((scope) => touches(scope, times, partition, row)) : NONE;
      for (const { deletion } of touching) found.set(deletion.number, deletion);
      isCovered &&= touching.some((scope) => scope.isWhole && isInside(times!, scope.deletion));
    });
    // A rollup (a downsampled copy) is not rewritten, but dropped if its sources are affected.
    if (found.size === 0 || partition.isRollup(row)) return undefined;
    return { deletions: [...found.values()].sort((a, b) => a.number - b.number), isCovered };
  }
}

/** Tells which of a fixed set of deletions affect each dataset descriptor. */
export class DescriptorScopes {
  readonly #byTenant: ReadonlyMap<string, readonly Deletion[]>;
  /**
   * The cached results of {@link ofDescriptor}. All partitions have the same object for a
   * descriptor.
   */
  readonly #decided = new WeakMap<DatasetDescriptor, readonly DescriptorScope[]>();

  constructor(deletions: Iterable<Deletion>) {
    const sorted = [...deletions].sort((a, b) => a.number - b.number);
    this.#byTenant = Map.groupBy(sorted, ({ tenant }) => tenant);
  }

  get isEmpty(): boolean {
    return this.#byTenant.size === 0;
  }

  /**
   * Returns the deletions that may affect datasets of the given descriptor, sorted by deletion
   * number. A descriptor is one combination of tenant, service and label sets.
   */
  ofDescriptor({ vocabulary }: Partition, descriptorNumber: number): readonly DescriptorScope[] {
    if (this.isEmpty) return NONE;
    const descriptor = vocabulary.descriptor(descriptorNumber);
    let scopes = this.#decided.get(descriptor);
    if (!scopes) this.#decided.set(descriptor, (scopes = this.#decide(descriptor)));
    return scopes;
  }

  #decide(descriptor: DatasetDescriptor): readonly DescriptorScope[] {
    return (
      this.#byTenant
        .get(descriptor.tenant)
        ?.flatMap((deletion) => descriptorScope(descriptor, deletion) ?? []) ?? NONE
    );
  }
}

/** Returns whether a deletion overlaps `times`, and has yet to be applied to the block in `row`. */
export function touches(
  { deletion }: DescriptorScope,
  times: DataTimes,
  partition: Partition,
  row: number,
): boolean {
  const { number, startMs, endMs, closedMs } = deletion;
  const applied = partition.deletionsApplied(row);
  if (number <= applied || times.minTimeMs >= endMs || times.maxTimeMs < startMs) return false;
  if (closedMs === undefined) return true;
  // The deletion ended at `closedMs`, and spares later data. Blocks merged since then were ruled
  // out by `applied` above. For a segment (a block that was never merged), we can only go by the
  // time in its ID.
  const { id, kind } = partition.blockRef(row);
  return kind.type !== "segment" || ulidTimeMs(id) < closedMs;
}

/** Returns whether `times` lies entirely within the deletion's time range. */
export function isInside(times: DataTimes, { startMs, endMs }: Deletion): boolean {
  return times.minTimeMs >= startMs && times.maxTimeMs < endMs;
}

/**
 * Determines how a deletion affects the datasets of one descriptor (datasets with the same tenant,
 * service and label sets). Returns undefined if the deletion matches none of their series. The
 * datasets and the deletion must belong to the same tenant.
 */
export function descriptorScope<D extends CompiledDeletion>(
  { labelSets, service }: DatasetDescriptor,
  deletion: D,
): DescriptorScope<D> | undefined {
  const verdicts =
    labelSets.length === 0
      ? [verdictOf([{ name: "service_name", value: service }], ["service_name"], deletion)]
      : labelSets.map((labels) => verdictOf(labels, INDEXED_LABELS, deletion));
  if (verdicts.every((verdict) => verdict === "none")) return undefined;
  const isWhole = verdicts.every((verdict) => verdict === "all");
  const coveredSets = Uint8Array.from(labelSets, (_, set) => (verdicts[set] === "all" ? 1 : 0));
  return { deletion, coveredSets, isWhole };
}

/** A registered block that may contain deleted rows. */
export interface AffectedBlock {
  readonly ref: BlockRef;
  /**
   * The deletions that affect this block, as deletion numbers in ascending order. The list is never
   * empty.
   */
  readonly deletions: readonly number[];
  /** The request time of the oldest deletion that affects this block. */
  readonly sinceMs: number;
  /** Whether the block contains only deleted rows. */
  readonly isCovered: boolean;
}

/**
 * Tracks the registered blocks that are affected by active deletions. This set is not saved in
 * snapshots, because it can be recomputed from the index and the deletions.
 */
export class AffectedBlocks {
  readonly #blocks = new Map<string, AffectedBlock>();
  /** Maps each deletion number to the count of blocks that the deletion affects. */
  readonly #counts = new Map<number, number>();
  #coveredCount = 0;

  get count(): number {
    return this.#blocks.size;
  }

  /** Number of blocks that contain only deleted rows, and can be removed without a rewrite. */
  get coveredCount(): number {
    return this.#coveredCount;
  }

  has(id: string): boolean {
    return this.#blocks.has(id);
  }

  get(id: string): AffectedBlock | undefined {
    return this.#blocks.get(id);
  }

  /** Returns all blocks that are affected by a deletion, in no particular order. */
  all(): IterableIterator<AffectedBlock> {
    return this.#blocks.values();
  }

  countOf(deletion: number): number {
    return this.#counts.get(deletion) ?? 0;
  }

  set(ref: BlockRef, { deletions, isCovered }: RowScope): void {
    this.delete(ref.id);
    const numbers = deletions.map(({ number }) => number);
    const sinceMs = Math.min(...deletions.map(({ requestedMs }) => requestedMs));
    this.#blocks.set(ref.id, { ref, deletions: numbers, sinceMs, isCovered });
    for (const number of numbers) this.#counts.set(number, this.countOf(number) + 1);
    if (isCovered) this.#coveredCount++;
  }

  delete(id: string): void {
    const block = this.#blocks.get(id);
    if (!block) return;
    this.#blocks.delete(id);
    for (const number of block.deletions) {
      const left = this.countOf(number) - 1;
      if (left === 0) this.#counts.delete(number);
      else this.#counts.set(number, left);
    }
    if (block.isCovered) this.#coveredCount--;
  }
}

/**
 * Determines whether a deletion matches all, none, or possibly some of the series that have these
 * labels.
 *
 * @param known - the label names that the index records. Only matchers on these names can be
 *   evaluated here. A known label that is missing from `labels` is treated as empty.
 */
function verdictOf(
  labels: Labels,
  known: readonly string[],
  { matchers }: CompiledDeletion,
): "all" | "some" | "none" {
  let verdict: "all" | "some" = "all";
  for (const matcher of matchers) {
    if (!known.includes(matcher.name)) verdict = "some";
    else if (!matcher.matches(labels.find(({ name }) => name === matcher.name)?.value ?? "")) return "none";
  }
  return verdict;
}
