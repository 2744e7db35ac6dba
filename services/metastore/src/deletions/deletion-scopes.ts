import { INDEXED_LABELS } from "@hearth/block";
import type { CompiledDeletion } from "@hearth/deletions";
import type { Labels } from "@hearth/labels";
import type { Partition } from "../block-index/partition.ts";
import type { DatasetKind, Vocabulary } from "../block-index/vocabulary.ts";
import type { Deletion } from "./deletion.ts";
import type { DeletionTable } from "./deletion-table.ts";

/** A deletion that may cover series of a dataset kind. */
export interface KindScope<D extends CompiledDeletion = Deletion> {
  readonly deletion: D;
  /**
   * One entry per label set of the kind; 1 if the deletion covers every series with these labels.
   */
  readonly coveredSets: Uint8Array;
  /** Whether the deletion covers every series of the kind. */
  readonly isWhole: boolean;
}

/** How deletions affect a block. */
export interface RowScope {
  /**
   * Deletions that may cover rows of the block and have not been applied to it, in order of their
   * numbers. Never empty.
   */
  readonly deletions: readonly Deletion[];
  /** Whether each dataset is completely covered by one of the deletions. */
  readonly isCovered: boolean;
}

/** Time range of data in Unix milliseconds, both ends inclusive. */
export interface DataTimes {
  readonly minTimeMs: number;
  readonly maxTimeMs: number;
}

const NONE: readonly KindScope[] = [];

/**
 * Finds the deletions that affect a dataset, based on the data in the index: tenant, service and
 * profile types. Matchers on other labels are evaluated when the block is read. Results are cached
 * per dataset kind, which many blocks share.
 */
export class DeletionScopes {
  readonly #table: DeletionTable;
  /**
   * Cached by vocabulary and then by kind number. The vocabulary is the key because it survives
   * when its partition is rebuilt.
   */
  #decided = new WeakMap<Vocabulary, (readonly KindScope[] | undefined)[]>();
  #version = 0;

  constructor(table: DeletionTable) {
    this.#table = table;
  }

  /** Returns the deletions in force that may cover series of a kind, by number. */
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

  /** @returns undefined when no deletion affects the block. */
  ofRow(partition: Partition, row: number): RowScope | undefined {
    if (this.#table.inForceCount === 0) return undefined;
    const applied = partition.deletionsApplied(row);
    // Keyed by number, because cached scopes of different kinds can hold different versions of a
    // deletion.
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

/** Whether a deletion covers part of a time range and has not been applied to the block yet. */
export function touches({ deletion }: KindScope, times: DataTimes, applied: number): boolean {
  return deletion.number > applied && times.minTimeMs < deletion.endMs && times.maxTimeMs >= deletion.startMs;
}

/** Whether a deletion covers a whole time range. */
export function isInside(times: DataTimes, { startMs, endMs }: Deletion): boolean {
  return times.minTimeMs >= startMs && times.maxTimeMs < endMs;
}

/**
 * Determines how a deletion affects a kind of the same tenant; undefined when it covers no series
 * of it.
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
 * Returns whether a deletion covers all, possibly some, or none of the series with these labels.
 *
 * @param known - names of the labels that `labels` would contain if the series had them.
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
