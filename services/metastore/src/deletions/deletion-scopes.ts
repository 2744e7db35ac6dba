import { INDEXED_LABELS } from "@hearth/block";
import type { CompiledDeletion } from "@hearth/deletions";
import type { Labels } from "@hearth/labels";
import type { Partition } from "../block-index/partition.ts";
import type { DatasetKind, Vocabulary } from "../block-index/vocabulary.ts";
import type { Deletion } from "./deletion.ts";
import type { DeletionTable } from "./deletion-table.ts";

/**
 * Describes how a deletion affects datasets of one kind, meaning one combination of tenant, service
 * and label sets.
 */
export interface KindScope<D extends CompiledDeletion = Deletion> {
  readonly deletion: D;
  /**
   * One flag for each of the kind's label sets, set to 1 if the deletion matches every series with
   * those labels.
   */
  readonly coveredSets: Uint8Array;
  /** Whether the deletion matches every series in datasets of this kind. */
  readonly isWhole: boolean;
}

/** How deletions affect a block. */
export interface RowScope {
  /**
   * The deletions that may match rows in the block and have not yet been applied to it, sorted by
   * deletion number. The list is never empty.
   */
  readonly deletions: readonly Deletion[];
  /**
   * Whether the entire block is deleted, meaning that each of its datasets is fully covered by one
   * of the deletions.
   */
  readonly isCovered: boolean;
}

/** Time range of data in Unix milliseconds, both ends inclusive. */
export interface DataTimes {
  readonly minTimeMs: number;
  readonly maxTimeMs: number;
}

const NONE: readonly KindScope[] = [];

/**
 * Determines which deletions affect a dataset, using only the information in the index: the tenant,
 * service and profile types. Matchers on other labels are evaluated later, when the block is read.
 * Results are cached per dataset kind, because many blocks share the same kinds.
 */
export class DeletionScopes {
  readonly #table: DeletionTable;
  /**
   * The cached results of {@link ofKind}, keyed by vocabulary and then by kind number. We key on
   * the vocabulary rather than the partition because a rebuilt partition keeps the same vocabulary.
   */
  #decided = new WeakMap<Vocabulary, (readonly KindScope[] | undefined)[]>();
  #version = 0;

  constructor(table: DeletionTable) {
    this.#table = table;
  }

  /**
   * Returns the active deletions that may match series in the given dataset kind, sorted by
   * deletion number.
   */
  ofKind({ vocabulary }: Partition, kindNumber: number): readonly KindScope[] {
    if (this.#table.inForceCount === 0) return NONE;
    if (this.#version !== this.#table.version) {
      this.#decided = new WeakMap();
      this.#version = this.#table.version;
    }
    let kinds = this.#decided.get(vocabulary);
    if (!kinds) this.#decided.set(vocabulary, (kinds = []));
    return (kinds[kindNumber] ??= this.#decide(vocabulary.kind(kindNumber)));
  }

  /** Returns how deletions affect the block in `row`, or undefined if no deletion affects it. */
  ofRow(partition: Partition, row: number): RowScope | undefined {
    if (this.#table.inForceCount === 0) return undefined;
    const applied = partition.deletionsApplied(row);
    // Deduplicate by deletion number rather than by object identity, because the scopes cached for
    // different kinds can hold different versions of the same deletion.
    const found = new Map<number, Deletion>();
    let isCovered = true;
    partition.forEachDataset(row, (kind, numbers) => {
      const scopes = this.ofKind(partition, kind);
      const times = scopes.length > 0 ? partition.datasetTimes(row, numbers) : undefined;
      const touching = times ? scopes.filter((scope) => touches(scope, times, applied)) : NONE;
      for (const { deletion } of touching) found.set(deletion.number, deletion);
      isCovered &&= touching.some((scope) => scope.isWhole && isInside(times!, scope.deletion));
    });
    if (found.size === 0) return undefined;
    return { deletions: [...found.values()].sort((a, b) => a.number - b.number), isCovered };
  }

  #decide(kind: DatasetKind): readonly KindScope[] {
    const deletions = this.#table.ofTenant(kind.tenant);
    return deletions.length === 0 ? NONE : deletions.flatMap((deletion) => kindScope(kind, deletion) ?? []);
  }
}

/**
 * Returns whether a deletion overlaps `times` and has not yet been applied to the block. `applied`
 * identifies the last deletion that was applied to the block.
 */
export function touches({ deletion }: KindScope, times: DataTimes, applied: number): boolean {
  return deletion.number > applied && times.minTimeMs < deletion.endMs && times.maxTimeMs >= deletion.startMs;
}

/** Returns whether `times` lies entirely within the deletion's time range. */
export function isInside(times: DataTimes, { startMs, endMs }: Deletion): boolean {
  return times.minTimeMs >= startMs && times.maxTimeMs < endMs;
}

/**
 * Determines how a deletion affects a dataset kind, or returns undefined if the deletion matches
 * none of the kind's series. The kind and the deletion must belong to the same tenant.
 */
export function kindScope<D extends CompiledDeletion>(
  { labelSets, service }: DatasetKind,
  deletion: D,
): KindScope<D> | undefined {
  const verdicts =
    labelSets.length === 0
      ? [verdictOf([{ name: "service_name", value: service }], ["service_name"], deletion)]
      : labelSets.map((labels) => verdictOf(labels, INDEXED_LABELS, deletion));
  if (verdicts.every((verdict) => verdict === "none")) return undefined;
  const isWhole = verdicts.every((verdict) => verdict === "all");
  const coveredSets = Uint8Array.from(labelSets, (_, set) => (verdicts[set] === "all" ? 1 : 0));
  return { deletion, coveredSets, isWhole };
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
