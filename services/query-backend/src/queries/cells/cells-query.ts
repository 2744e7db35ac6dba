import { INSTANCE_LABELS, InstanceSlots, SLOT_LABEL } from "@hearth/analysis/cell-layout";
import { ExactSums, grown, LARGEST_HIGH, WORD } from "@hearth/columns";
import { LabelSetKeys, labelsOf, type SeriesIndex } from "@hearth/labels";
import { encodeProfileColumns, ProfileCounter, type RowColumns } from "@hearth/profile";
import { pickSymbols } from "@hearth/symbols";
import type { CellsQuery, CellsReport, LabelSet } from "../../leaf/leaf-request.ts";
import type { SampleFilter } from "../../leaf/sample-filter.ts";
import type { SampledDataset } from "../../leaf/sample-sums.ts";
import type { Selection } from "../../leaf/selection.ts";
import type { SharedSymbols } from "../../leaf/shared-symbols.ts";
import { SparseSums } from "./sparse-sums.ts";

/** The series that have the same grouping labels and slot. */
interface Group {
  readonly number: number;
  readonly labels: LabelSet;
  readonly cells: Map<number, Cell>;
}

interface Cell {
  readonly number: number;
  readonly group: Group;
  readonly startMs: number;
  readonly sums: SparseSums;
}

/** Sums samples by cell and stack trace. See `CellsQuery` in `query.proto`. */
export class CellSums {
  readonly #query: CellsQuery;
  readonly #symbols: SharedSymbols;
  readonly #filter: SampleFilter;
  readonly #labelNames: readonly string[];
  readonly #optionalValues: ReadonlyMap<string, Set<string>>;
  readonly #keys = new LabelSetKeys();
  readonly #slots = new InstanceSlots();
  readonly #groups = new Map<string, Group>();
  readonly #cells: Cell[] = [];
  readonly #services = new Map<string, number>();
  readonly #profiles = new ProfileCounter();
  /** The number of the cell that each set of `#profiles` belongs to. */
  readonly #cellOfSet: number[] = [];
  readonly #merged = new WeakMap<object, Uint32Array>();
  #positions = new Uint32Array(0);
  /** The sum of `distinctCount` over all cells. */
  #sumCount = 0;
  #hasCrowdedLabel = false;

  constructor(query: CellsQuery, symbols: SharedSymbols, filter: SampleFilter) {
    this.#filter = filter;
    this.#query = query;
    this.#symbols = symbols;
    this.#labelNames = [...new Set([...query.groupBy, ...query.optionalGroupBy])];
    this.#optionalValues = new Map(query.optionalGroupBy.map((name) => [name, new Set()]));
  }

  /** Adds the samples that pass the filter, and returns how many were read. */
  add(selection: Selection): number {
    const { index, rows, samples, stacks } = selection;
    if (!rows || !samples || !stacks) return 0;
    const kept = this.#filter.stacks(selection);
    let numberOf = stacks.isShared ? stacks.numberOf : this.#merged.get(stacks);
    if (!numberOf) {
      const own = this.#symbols.merge(stacks.table.view());
      this.#merged.set(stacks, (numberOf = stacks.numberOf.map((number) => own[number]!)));
    }
    const dataset = { rows, samples, numberOf, kept, inSpan: this.#filter.spans(selection) };
    return this.#addRows(index, dataset, this.#filter.rows(selection));
  }

  report(): CellsReport {
    for (const { sums } of this.#cells) {
      this.#sumCount -= sums.distinctCount;
      sums.compact(this.#positions);
      this.#sumCount += sums.distinctCount;
    }
    return {
      columns: this.#isOverLimit() || this.#cells.length === 0 ? new Uint8Array(0) : this.#encode(),
      optionalValues: [...this.#optionalValues].flatMap(([name, values]) =>
        Array.from(values, (value) => ({ name, value })),
      ),
      cellCount: this.#cells.length,
      sumCount: this.#sumCount,
    };
  }

  #addRows(index: SeriesIndex, dataset: SampledDataset, selected: Uint32Array): number {
    const { rows } = dataset;
    const places = new Map<number, { group: Group | undefined; service: number }>();
    let sampleCount = 0;
    for (const row of selected) {
      const series = rows.series[row]!;
      let place = places.get(series);
      if (!place) {
        place = { group: this.#groupOf(index, series), service: this.#serviceOf(index, series) };
        places.set(series, place);
      }
      const length = rows.firstSample[row + 1]! - rows.firstSample[row]!;
      const cell = this.#openCell(place.group, rows.timeMs[row]!, length);
      if (!cell) continue;
      cell.sums.addRow(dataset, row);
      sampleCount += length;
      this.#count(cell, rows, row, place.service);
    }
    return sampleCount;
  }

  #count({ number }: Cell, rows: RowColumns, row: number, service: number): void {
    if (!this.#query.sumsOnly) this.#cellOfSet[this.#profiles.add(rows, row, service, number)] = number;
  }

  #isOverLimit(): boolean {
    const { maxCells, maxSums } = this.#query;
    return this.#hasCrowdedLabel || this.#cells.length > maxCells || this.#sumCount > maxSums;
  }

  #bucketOf(timeMs: number): number {
    const { stepMs } = this.#query;
    return stepMs === 0 ? 0 : Math.floor(timeMs / stepMs) * stepMs;
  }

  /**
   * Returns undefined once a limit is exceeded. The values of optional labels are still noted then,
   * so that the caller learns of all crowded labels at once.
   */
  #groupOf(index: SeriesIndex, series: number): Group | undefined {
    const own = labelsOf(index, series, this.#labelNames);
    for (const { name, value } of own) {
      const values = this.#optionalValues.get(name);
      if (!values || values.size > this.#query.maxOptionalValues) continue;
      if (values.add(value).size > this.#query.maxOptionalValues) this.#hasCrowdedLabel = true;
    }
    if (this.#isOverLimit()) return undefined;
    const labels = this.#query.bySlot ? [...own, this.#slotLabel(index, series)] : own;
    const key = this.#keys.of(labels);
    let group = this.#groups.get(key);
    if (!group) this.#groups.set(key, (group = { number: this.#groups.size, labels, cells: new Map() }));
    return group;
  }

  #slotLabel(index: SeriesIndex, series: number): LabelSet[number] {
    const instance = labelsOf(index, series, INSTANCE_LABELS)[0]?.value ?? "";
    return { name: SLOT_LABEL, value: String(this.#slots.slotOf(instance)) };
  }

  /** Numbers the services, because profiles of different services may have the same ID. */
  #serviceOf(index: SeriesIndex, series: number): number {
    const service = labelsOf(index, series, ["service_name"])[0]?.value ?? "";
    if (!this.#services.has(service)) this.#services.set(service, this.#services.size);
    return this.#services.get(service)!;
  }

  /** Returns a cell with room for `length` more values, unless a limit is exceeded. */
  #openCell(group: Group | undefined, timeMs: number, length: number): Cell | undefined {
    if (!group || this.#isOverLimit()) return undefined;
    const startMs = this.#bucketOf(timeMs);
    let cell = group.cells.get(startMs);
    if (!cell) {
      cell = { number: this.#cells.length, group, startMs, sums: new SparseSums() };
      group.cells.set(startMs, cell);
      this.#cells.push(cell);
    }
    this.#positions = grown(this.#positions, this.#symbols.count);
    this.#sumCount -= cell.sums.distinctCount;
    cell.sums.reserve(length, this.#positions);
    this.#sumCount += cell.sums.distinctCount;
    return cell;
  }

  #encode(): Uint8Array {
    const cells = this.#cells;
    const firstSample = new Uint32Array(cells.length + 1);
    const used = new Uint32Array(this.#sumCount);
    const value = new ExactSums(this.#sumCount);
    const total = new ExactSums(cells.length);
    for (const { number, sums } of cells) {
      const start = firstSample[number]!;
      used.set(sums.stacktraces.subarray(0, sums.count), start);
      for (let i = 0; i < sums.count; i++) {
        const sum = sums.values[i]!;
        const high = Math.floor(sum / WORD);
        value.add(start + i, sum - high * WORD, Math.min(high, LARGEST_HIGH));
        total.add(number, sum - high * WORD, Math.min(high, LARGEST_HIGH));
      }
      firstSample[number + 1] = start + sums.count;
    }
    const profileCounts = new Uint32Array(cells.length);
    for (const [set, cell] of this.#cellOfSet.entries())
      profileCounts[cell]! += this.#profiles.profilesIn(set);
    const { symbols, remap } = pickSymbols(this.#symbols.view(), used);
    for (let i = 0; i < used.length; i++) used[i] = remap[used[i]!]!;
    return encodeProfileColumns({
      series: Array.from(this.#groups.values(), ({ labels }) => ({ labels, fingerprint: 0n })),
      rows: {
        count: cells.length,
        series: Uint32Array.from(cells, ({ group }) => group.number),
        timeMs: Float64Array.from(cells, ({ startMs }) => startMs),
        timeRestNanos: new Uint32Array(cells.length),
        profileId: new Uint8Array(16 * cells.length),
        total,
        firstSample,
        period: new Float64Array(cells.length),
        durationNanos: new Float64Array(cells.length),
        summed: { rowProfiles: profileCounts, setProfiles: profileCounts },
      },
      samples: { count: used.length, stacktrace: used, value, spanId: undefined, traceId: undefined },
      symbols,
    });
  }
}
