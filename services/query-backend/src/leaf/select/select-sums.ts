import {
  hasSection,
  DURATION_BUCKET_MS,
  hashesIntersect,
  SUMMED_INTERVALS_MS,
  type SummedKind,
} from "@hearth/block";
import { withQueriedProfileNames, selectSeries } from "@hearth/labels";
import { meanDurationMs } from "@hearth/profile";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import type { DatasetSource } from "../fetch/dataset-source.ts";
import type { LeafQuery, LeafRequest } from "../leaf-request.ts";
import { selectRows, rowsServedBy } from "./select-rows.ts";
import type { Selection } from "../selection.ts";
import { deletionsTouching } from "./deleted-series.ts";
import { isFault } from "../fetch/known-faults.ts";
import { visibleSums } from "./visible-sums.ts";

/** A rollup (a downsampled copy of blocks) lacks a needed detail, so the blocks must be read. */
export class UnsuitableRollup extends Error {}

export interface WholeMinutes {
  readonly sums: Selection;
  /** The minutes that lie only partly in the range, numbered by {@link minuteOf}. */
  readonly partialMinutes: ReadonlySet<number>;
}

/** Selects stored sums by minute or hour in place of rows, wherever they give the same totals. */
export class SumSelector {
  readonly #request: LeafRequest;
  readonly #byService: ReadonlyMap<string, readonly DatasetSource[]>;
  readonly #needsLabel: (name: string) => boolean;

  constructor(request: LeafRequest, sources: readonly DatasetSource[]) {
    const { matchers, queries } = request;
    this.#request = request;
    this.#byService = Map.groupBy(
      request.downsampling?.minutes ? sources.filter(({ isRollup }) => !isRollup) : [],
      serviceOf,
    );
    this.#needsLabel = (name) =>
      matchers.some((matcher) => matcher.name === name) || queries.some((query) => reportsLabel(query, name));
  }

  /** @throws {UnsuitableRollup} if neither its sums by minute nor those by hour fit the query. */
  async ofRollup(source: DatasetSource, signal: AbortSignal): Promise<Selection> {
    const selection =
      (await this.#select(source, "minutes", this.#request, signal)) ??
      (await this.#select(source, "hours", this.#request, signal));
    if (!selection) throw new UnsuitableRollup();
    // A rollup can reach beyond the range, so we drop the series that have no row within it.
    const { rows, selected, series } = selection;
    const isPresent = new Uint8Array(selection.index.count);
    for (let i = 0; i < selected.length; i++) isPresent[rows!.series[selected[i]!]!] = 1;
    return { ...selection, isRollup: true, series: series.filter((one) => isPresent[one]) };
  }

  /**
   * Selects the sums of the minutes that lie entirely within the range.
   *
   * @returns these sums and the minutes that lie only partly within it, or undefined if single rows
   *   must be read throughout.
   */
  async ofBlock(source: DatasetSource, signal: AbortSignal): Promise<WholeMinutes | undefined> {
    const { startMs, endMs } = this.#request;
    const range = { startMs: minuteOf(startMs) * MINUTE_MS, endMs: (minuteOf(endMs) + 1) * MINUTE_MS - 1 };
    try {
      const sums = await this.#select(source, "minutes", range, signal);
      return sums && !(await this.#mayHaveDuplicates(source, signal))
        ? wholeMinutes(sums, this.#request)
        : undefined;
    } catch (error) {
      // We can read the single rows instead, and report corruption only if they are unreadable too.
      if (!isFault(error)) throw error;
      return undefined;
    }
  }

  async #select(
    source: DatasetSource,
    kind: SummedKind,
    range: Pick<LeafRequest, "startMs" | "endMs">,
    signal: AbortSignal,
  ): Promise<Selection | undefined> {
    const { meta, blockPosition: block } = source;
    const { downsampling, matchers, deletions } = this.#request;
    if (!downsampling?.[kind] || !hasSection(meta, kind)) return undefined;
    const touching = deletionsTouching(meta, deletions.get(block) ?? []);
    if (touching.some(({ number }) => number > 0)) return undefined;
    const sums = await source.sums(kind, signal);
    const { index: stored, rows, droppedLabels } = sums;
    if (droppedLabels.some(this.#needsLabel)) return undefined;
    const index = withQueriedProfileNames(stored, matchers);
    const series = selectSeries(index, matchers);
    const selected = rowsServedBy(rows, selectRows(rows, series, index.count, range), source, this.#request);
    const visible = await visibleSums({ ...sums, selected }, touching, source, signal);
    if (!visible) return undefined;
    return {
      block,
      service: meta.service,
      resolutionMs: SUMMED_INTERVALS_MS[kind],
      index,
      series,
      ...visible,
    };
  }

  async #mayHaveDuplicates(source: DatasetSource, signal: AbortSignal): Promise<boolean> {
    const { minTimeMs, maxTimeMs } = source.meta;
    for (const other of this.#byService.get(serviceOf(source))!) {
      if (other.meta === source.meta || other.meta.minTimeMs > maxTimeMs || other.meta.maxTimeMs < minTimeMs)
        continue;
      if (hashesIntersect(await source.hashes(signal), await other.hashes(signal))) return true;
    }
    return false;
  }
}

export function minuteOf(timeMs: number): number {
  return Math.floor(timeMs / MINUTE_MS);
}

function wholeMinutes(sums: Selection, { startMs, endMs, proration }: LeafRequest): WholeMinutes {
  const rows = sums.rows!;
  const partialMinutes = new Set<number>();
  const touching = sums.selected.filter((row) => {
    const [firstMs, lastMs] = [rows.firstTimeMs![row]!, rows.timeMs[row]!];
    const reachMs = lastMs + meanDurationMs(rows, row) + DURATION_BUCKET_MS;
    if (lastMs < startMs || firstMs > endMs) return false;
    if (proration && (reachMs <= proration.startMs || firstMs > proration.endMs)) return false;
    const isInside = !proration || (firstMs > proration.startMs && reachMs <= proration.endMs);
    if (!isInside || firstMs < startMs || lastMs >= endMs) partialMinutes.add(minuteOf(lastMs));
    return true;
  });
  const selected =
    partialMinutes.size > 0
      ? touching.filter((row) => !partialMinutes.has(minuteOf(rows.timeMs[row]!)))
      : touching;
  return { sums: { ...sums, selected }, partialMinutes };
}

function serviceOf({ meta }: DatasetSource): string {
  return `${meta.tenant}/${meta.service}`;
}

function reportsLabel({ case: kind, value: query }: LeafQuery, name: string): boolean {
  if (kind === "series") return query.labelNames.length === 0 || query.labelNames.includes(name);
  return (
    (kind === "usage" && query.talliedType !== "") || ("groupBy" in query && query.groupBy.includes(name))
  );
}
