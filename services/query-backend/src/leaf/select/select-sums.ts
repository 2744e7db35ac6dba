import {
  hasSection,
  marksIntersect,
  MINUTE_MS,
  SUMMED_INTERVALS_MS,
  type SummedKind,
  type TimeSpan,
} from "@hearth/block";
import { namedAsAsked, selectSeries } from "@hearth/labels";
import type { DatasetSource } from "../fetch/dataset-source.ts";
import type { LeafQuery, LeafRequest } from "../leaf-request.ts";
import { selectRows, ownRows } from "./select-rows.ts";
import type { Selection } from "../selection.ts";
import { deletionsTouching } from "./deleted-series.ts";
import { isFault } from "../fetch/known-faults.ts";
import { visibleSums } from "./visible-sums.ts";

/** A rollup lacks a detail that the query needs, so the frontend must read its blocks instead. */
export class UnsuitableRollup extends Error {}

/** Selects summed rows in place of single ones, wherever they give the same totals. */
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

  /** @throws {UnsuitableRollup} if neither its minutes nor its hours will do. */
  async ofRollup(source: DatasetSource, signal: AbortSignal): Promise<Selection> {
    const selection =
      (await this.#select(source, "minutes", this.#request, signal)) ??
      (await this.#select(source, "hours", this.#request, signal));
    if (!selection) throw new UnsuitableRollup();
    // A list of series must not have those of the period's other hours.
    const { rows, selected, series } = selection;
    const isPresent = new Uint8Array(selection.index.count);
    for (let i = 0; i < selected.length; i++) isPresent[rows!.series[selected[i]!]!] = 1;
    return { ...selection, series: series.filter((one) => isPresent[one]) };
  }

  /**
   * Selects the minutes of a block's dataset that lie wholly within the range.
   *
   * @returns them and their time, or undefined if single rows must be read throughout.
   */
  async ofBlock(
    source: DatasetSource,
    signal: AbortSignal,
  ): Promise<(TimeSpan & { sums: Selection }) | undefined> {
    const range = this.#request;
    const { minTimeMs, maxTimeMs } = source.meta;
    const startMs =
      minTimeMs >= range.startMs ? range.startMs : Math.ceil(range.startMs / MINUTE_MS) * MINUTE_MS;
    const beforeMs = Math.ceil(range.endMs);
    const endMs = maxTimeMs < range.endMs ? Infinity : beforeMs - (beforeMs % MINUTE_MS);
    try {
      const sums = await this.#select(source, "minutes", { startMs, endMs: endMs - 1 }, signal);
      return sums && !(await this.#mayHaveDuplicates(source, signal)) ? { sums, startMs, endMs } : undefined;
    } catch (error) {
      // We can read the single rows instead, and report damage only if they are unreadable too.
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
    const index = namedAsAsked(stored, matchers);
    const series = selectSeries(index, matchers);
    const selected = ownRows(rows, selectRows(rows, series, index.count, range), source, this.#request);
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
      if (other === source || other.meta.minTimeMs > maxTimeMs || other.meta.maxTimeMs < minTimeMs) continue;
      if (marksIntersect(await source.marks(signal), await other.marks(signal))) return true;
    }
    return false;
  }
}

function serviceOf({ meta }: DatasetSource): string {
  return `${meta.tenant}/${meta.service}`;
}

function reportsLabel(query: LeafQuery, name: string): boolean {
  if (query.type === "series") return query.labelNames.length === 0 || query.labelNames.includes(name);
  return (
    (query.type === "usage" && query.talliedType !== "") ||
    ("groupBy" in query && query.groupBy.includes(name))
  );
}
