/*
 * An observation is the total value of one profile, or of one span within a profile. Heatmaps count
 * observations, and the largest observations serve as exemplars. A profile with sample labels is
 * stored as several rows, so an observation is complete only after the whole leaf has been read.
 * The planner never divides the rows of a profile among leaves.
 */
import { grown, WORD, type ExactColumn } from "@hearth/columns";
import { ResourceExhaustedError } from "@hearth/errors";
import { LabelSetKeys, labelsOf, type SeriesIndex } from "@hearth/labels";
import type { RowColumns, SampleColumns } from "@hearth/profile";
import { finish, mix, SlotTable } from "@hearth/symbols";
import type { Exemplar, LabelSet, ObservationKind } from "./leaf-request.ts";
import type { SamplePredicate } from "./select-samples.ts";

/** The maximum number of observations per leaf. An observation takes about 70 bytes. */
const MAX_OBSERVATIONS = 2 ** 21;

/** A key holds a profile ID or trace ID, a span ID, a group number and a service number. */
const KEY_WORDS = 8;
const SPAN_OFFSET = 16;
const IDS_BYTES = 24;
const GROUP_WORD = 6;
const SERVICE_WORD = 7;

export interface ObservedDataset {
  readonly index: SeriesIndex;
  readonly rows: RowColumns;
  /** The samples, which are required when observing spans or when `includes` is set. */
  readonly samples: SampleColumns | undefined;
  readonly includes: SamplePredicate;
}

/** The label sets that are derived from one series, as indexes into `#labelSets`. */
interface Origin {
  readonly group: number;
  readonly service: number;
  readonly labels: number;
}

/** Sums rows or samples into observations, which are numbered from 0. */
export class Observations {
  readonly #kind: ObservationKind;
  readonly #groupBy: readonly string[];
  readonly #table = new SlotTable();
  readonly #labelSets: LabelSet[] = [];
  readonly #labelSetKeys = new LabelSetKeys();
  readonly #labelSetNumbers = new Map<string, number>();
  /** The key that is being looked up. */
  readonly #key = new Int32Array(KEY_WORDS);
  readonly #keyBytes = new Uint8Array(this.#key.buffer);
  #keys = new Int32Array(0);
  #timesMs = new Float64Array(0);
  #values = new Float64Array(0);
  #labels = new Uint32Array(0);

  constructor(kind: ObservationKind, groupBy: readonly string[]) {
    this.#kind = kind;
    this.#groupBy = groupBy;
  }

  get values(): Float64Array {
    return this.#values.subarray(0, this.#table.count);
  }

  timeMsOf(observation: number): number {
    return this.#timesMs[observation]!;
  }

  /**
   * Returns an observation's `groupBy` labels. The result is the same array for all observations of
   * a group, so it can serve as a map key.
   */
  groupOf(observation: number): LabelSet {
    return this.#labelSets[this.#keys[observation * KEY_WORDS + GROUP_WORD]!]!;
  }

  add(dataset: ObservedDataset, selected: Uint32Array): void {
    const { index, rows } = dataset;
    const origins = new Map<number, Origin | undefined>();
    for (const row of selected) {
      const series = rows.series[row]!;
      if (!origins.has(series)) origins.set(series, this.#originOf(index, series));
      const origin = origins.get(series);
      if (!origin) continue;
      this.#key.fill(0);
      this.#key[GROUP_WORD] = origin.group;
      this.#key[SERVICE_WORD] = origin.service;
      if (this.#kind === "span") this.#addSpans(dataset, row, origin);
      else {
        this.#keyBytes.set(rows.profileId.subarray(row * 16, row * 16 + 16));
        this.#addValue(rows.timeMs[row]!, rowValue(dataset, row), origin);
      }
    }
  }

  /**
   * Returns the observation with the higher value. Ties are broken by time and then by ID, so the
   * result does not depend on the order in which blocks are read.
   */
  better(a: number, b: number): number {
    const order =
      this.#values[b]! - this.#values[a]! ||
      this.timeMsOf(a) - this.timeMsOf(b) ||
      Buffer.compare(this.#idsOf(a), this.#idsOf(b));
    return order <= 0 ? a : b;
  }

  exemplar(observation: number, bucket: number): Exemplar {
    const ids = this.#idsOf(observation);
    const [longId, spanId] = [ids.slice(0, SPAN_OFFSET), ids.slice(SPAN_OFFSET)];
    const labels = this.#labelSets[this.#labels[observation]!]!;
    return {
      bucket,
      timeMs: this.timeMsOf(observation),
      value: this.#values[observation]!,
      labels,
      ...(this.#kind === "profile"
        ? { profileId: longId }
        : { spanId, ...(longId.some(Boolean) && { traceId: longId }) }),
    };
  }

  #idsOf(observation: number): Uint8Array {
    return new Uint8Array(this.#keys.buffer, observation * KEY_WORDS * 4, IDS_BYTES);
  }

  /**
   * Returns the label sets of a series, or undefined if sampling has stripped its stack traces.
   * Such profiles are useless as exemplars.
   */
  #originOf(index: SeriesIndex, series: number): Origin | undefined {
    const all = labelsOf(index, series);
    if (all.some(({ name, value }) => name === "__sampled__" && value === "true")) return undefined;
    return {
      group: this.#numberOf(labelsOf(index, series, this.#groupBy)),
      service: this.#numberOf(labelsOf(index, series, ["service_name"])),
      labels: this.#numberOf(all.filter(({ name }) => !this.#groupBy.includes(name))),
    };
  }

  #addSpans({ rows, samples, includes }: ObservedDataset, row: number, origin: Origin): void {
    if (!samples?.spanId) return;
    const { spanId, traceId, value } = samples;
    const key = this.#keyBytes;
    for (let sample = rows.firstSample[row]!; sample < rows.firstSample[row + 1]!; sample++) {
      let spanBits = 0;
      for (let i = 0; i < 8; i++) spanBits |= key[SPAN_OFFSET + i] = spanId[sample * 8 + i]!;
      if (spanBits === 0 || includes?.(sample) === false) continue;
      if (traceId) for (let i = 0; i < 16; i++) key[i] = traceId[sample * 16 + i]!;
      this.#addValue(rows.timeMs[row]!, valueAt(value, sample), origin);
    }
  }

  /**
   * Adds `value` to the observation for `#key` and `timeMs`, creating the observation if needed.
   */
  #addValue(timeMs: number, value: number, { labels }: Origin): void {
    if (value === 0) return;
    let hash = timeMs | 0;
    for (let i = 0; i < KEY_WORDS; i++) hash = mix(hash, this.#key[i]!);
    hash = finish(hash);
    let found = this.#table.firstWith(hash);
    while (found >= 0 && !this.#matches(found, timeMs)) found = this.#table.nextWith(hash);
    if (found < 0) found = this.#append(hash, timeMs, labels);
    this.#values[found]! += value;
    this.#labels[found] = this.#commonLabels(this.#labels[found]!, labels);
  }

  #matches(observation: number, timeMs: number): boolean {
    for (let i = 0; i < KEY_WORDS; i++)
      if (this.#keys[observation * KEY_WORDS + i] !== this.#key[i]) return false;
    return this.#timesMs[observation] === timeMs;
  }

  #append(hash: number, timeMs: number, labels: number): number {
    if (this.#table.count === MAX_OBSERVATIONS) {
      throw new ResourceExhaustedError(
        `too many ${this.#kind}s in one read: limit=${MAX_OBSERVATIONS}; ` +
          "shorten the time range, match fewer series, or lower -query-frontend.read-size",
      );
    }
    const added = this.#table.add(hash);
    this.#keys = grown(this.#keys, (added + 1) * KEY_WORDS);
    this.#timesMs = grown(this.#timesMs, added + 1);
    this.#values = grown(this.#values, added + 1);
    this.#labels = grown(this.#labels, added + 1);
    this.#keys.set(this.#key, added * KEY_WORDS);
    this.#timesMs[added] = timeMs;
    this.#labels[added] = labels;
    return added;
  }

  #commonLabels(a: number, b: number): number {
    if (a === b) return a;
    const left = this.#labelSets[a]!;
    const common = commonLabels(left, this.#labelSets[b]!);
    return common.length === left.length ? a : this.#numberOf(common);
  }

  #numberOf(labels: LabelSet): number {
    const key = this.#labelSetKeys.of(labels);
    let number = this.#labelSetNumbers.get(key);
    if (number === undefined) this.#labelSetNumbers.set(key, (number = this.#labelSets.push(labels) - 1));
    return number;
  }
}

export function commonLabels(a: LabelSet, b: LabelSet): LabelSet {
  return a.filter((label) => b.some(({ name, value }) => name === label.name && value === label.value));
}

/** Returns the sum of the samples in `row` that the query includes. */
export function rowValue({ rows, samples, includes }: ObservedDataset, row: number): number {
  if (!samples || !includes) return valueAt(rows.total, row);
  let sum = 0;
  for (let sample = rows.firstSample[row]!; sample < rows.firstSample[row + 1]!; sample++)
    if (includes(sample)) sum += valueAt(samples.value, sample);
  return sum;
}

export function valueAt({ low, high }: ExactColumn, index: number): number {
  return low[index]! + (high ? high[index]! * WORD : 0);
}
