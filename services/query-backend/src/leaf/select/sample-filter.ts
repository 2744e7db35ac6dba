import { create } from "@bufbuild/protobuf";
import { isIdleState } from "@hearth/analysis";
import { type ExactColumn, WORD } from "@hearth/columns";
import type { SeriesIndex } from "@hearth/labels";
import type { RowColumns } from "@hearth/profile";
import {
  type SampleSelector,
  SampleSelectorSchema,
  type MatchedSum,
  MatchedSumSchema,
} from "@hearth/proto/hearth/query/v1";

import { type Needs, readsSamples, type Selection } from "../selection.ts";
import type { SharedTables } from "../stacks/shared-tables.ts";
import { frameTests, StackMatcher, type StackTest } from "./stack-matcher.ts";
import { sameBytes, selectProfiles } from "./select-rows.ts";

const ALL_SAMPLES = create(SampleSelectorSchema);

/** Applies one query's sample selector to each dataset of a leaf (a backend's share). */
export class SampleFilter {
  /** The parts of a dataset that the filter must read. A query adds them to its own needs. */
  readonly needs: Needs;
  /** Whether the filter can drop some of the samples of a row. */
  readonly dropsSamples: boolean;
  readonly selector: SampleSelector;
  readonly #tests: StackTest[] = [];
  /** Caches the result of `stacks`, because all pages of a dataset have the same stack traces. */
  readonly #kept = new WeakMap<object, Uint8Array>();
  /** Finds the idle threads, if they are left out and the query reads samples. */
  readonly #threads: StackMatcher | undefined;
  #matchedTotal = 0;

  /** @param use.sumsRows - whether the query needs no more than the total of each row. */
  constructor(selector: SampleSelector | undefined, tables: SharedTables, use = { sumsRows: false }) {
    this.selector = selector ?? ALL_SAMPLES;
    const { spanIds, traceIds, callSite, withFunctions, withoutFunctions, frameFilter } = this.selector;
    const hasSpans = spanIds.length + traceIds.length > 0;
    if (withFunctions.length + withoutFunctions.length > 0) {
      const groups = [...withFunctions.map((name) => [name]), withoutFunctions];
      // Each group has a bit, which is set if the stack contains one of its functions. A stack
      // passes if all bits for `withFunctions` are set, and the last, for `withoutFunctions`, is
      // clear.
      this.#tests.push({
        matcher: StackMatcher.containing(groups, tables),
        wanted: 2 ** withFunctions.length - 1,
      });
    }
    if (callSite.length > 0)
      this.#tests.push({ matcher: StackMatcher.startingWith(callSite, tables), wanted: callSite.length });
    if (frameFilter) this.#tests.push(...frameTests(frameFilter, tables));
    if (this.selector.withoutIdle && (!use.sumsRows || hasSpans || this.#tests.length > 0))
      this.#threads = StackMatcher.threadStates(tables);
    this.needs = {
      samples: hasSpans,
      ignoresSpans: !hasSpans,
      calls: this.#tests.length > 0 || this.#threads !== undefined,
    };
    this.dropsSamples = readsSamples(this.needs);
  }

  /** Adds to the total that passed the filter. The query calls this, since sums may be cached. */
  countMatched({ low, high }: ExactColumn): void {
    if (!this.dropsSamples) return;
    for (let i = 0; i < low.length; i++) this.#matchedTotal += low[i]! + WORD * (high?.[i] ?? 0);
  }

  /** Returns the total that passed the filter, on which an estimate's margin of error depends. */
  matched(): MatchedSum[] {
    return this.dropsSamples ? [create(MatchedSumSchema, { total: this.#matchedTotal })] : [];
  }

  /** Returns the selected rows that belong to the wanted profiles. */
  rows({ index, rows, selected }: Selection): Uint32Array {
    const { profileIds, idsInLabels } = this.selector;
    const labeled = idsInLabels ? seriesWithIds(index, ["profile_id"], profileIds) : undefined;
    return rows ? selectProfiles(rows, selected, profileIds, labeled) : selected;
  }

  /** Returns the rows with the totals that pass, unless the filter {@link dropsSamples}. */
  totals(rows: RowColumns, selected: Uint32Array): RowColumns {
    const { idle, total } = rows;
    if (!idle || !this.selector.withoutIdle || this.dropsSamples) return rows;
    const low = new Float64Array(rows.count);
    for (const row of selected)
      low[row] = Math.max(0, total.low[row]! + WORD * (total.high?.[row] ?? 0) - idle[row]!);
    return { ...rows, total: { low, high: undefined } };
  }

  /** Returns a 1 for each stack trace of the dataset that passes, or undefined if all do. */
  stacks({ calls }: Pick<Selection, "calls">): Uint8Array | undefined {
    if (!calls || !this.needs.calls) return undefined;
    if (this.#kept.has(calls)) return this.#kept.get(calls);
    const kept = new Uint8Array(calls.numberOf.length).fill(1);
    for (const { matcher, wanted } of this.#tests) {
      const found = matcher.of(calls);
      for (let i = 0; i < kept.length; i++) kept[i]! &= found[i] === wanted ? 1 : 0;
    }
    const states = this.#threads?.of(calls);
    if (states) for (let i = 0; i < kept.length; i++) if (isIdleState(states[i]!)) kept[i] = 0;
    this.#kept.set(calls, kept);
    return kept;
  }

  /** Tests only the span and trace of a sample. Use it together with {@link stacks}. */
  spans(selection: Selection): SamplePredicate {
    const { spanIds, traceIds } = this.selector;
    const bySpan = idPredicate(selection.samples?.spanId, spanIds, 8);
    const byTrace = idPredicate(selection.samples?.traceId, traceIds, 16);
    return both(
      // Older SDKs call the span ID `profile_id`.
      bySpan && this.#orLabeled(bySpan, selection, ["span_id", "profile_id"], spanIds),
      byTrace && this.#orLabeled(byTrace, selection, ["trace_id"], traceIds),
    );
  }

  /** Tests the stack trace, span and trace of a sample. */
  samples(selection: Selection): SamplePredicate {
    const kept = this.stacks(selection);
    const stacktrace = selection.samples?.stacktrace;
    return both(kept && stacktrace && ((sample) => kept[stacktrace[sample]!] === 1), this.spans(selection));
  }

  /** Extends `hasId` to all samples of the series that have one of the IDs as a label. */
  #orLabeled(
    hasId: NonNullable<SamplePredicate>,
    { index, rows, samples, selected }: Selection,
    names: readonly string[],
    ids: readonly Uint8Array[],
  ): SamplePredicate {
    const labeled = this.selector.idsInLabels && seriesWithIds(index, names, ids);
    if (!labeled || !rows || !samples) return hasId;
    const mask = new Uint8Array(samples.count);
    for (const row of selected)
      mask.fill(labeled[rows.series[row]!]!, rows.firstSample[row], rows.firstSample[row + 1]);
    return (sample) => mask[sample] === 1 || hasId(sample);
  }
}

function both(a: SamplePredicate, b: SamplePredicate): SamplePredicate {
  return a && b ? (sample) => a(sample) && b(sample) : (a ?? b);
}

/** A function that decides whether to include a sample, or undefined to include all samples. */
export type SamplePredicate = ((sample: number) => boolean) | undefined;

/**
 * Returns a predicate that passes the samples with one of the given span or trace IDs.
 *
 * @param column - the ID of each sample, or undefined if the dataset has no such IDs.
 */
function idPredicate(
  column: Uint8Array | undefined,
  ids: readonly Uint8Array[],
  size: number,
): SamplePredicate {
  if (ids.length === 0) return undefined;
  // Samples without an ID are stored with an all-zero ID. Drop all-zero IDs from the filter so that
  // it never matches those samples.
  const wanted = ids.filter((id) => id.some((byte) => byte !== 0));
  if (!column) return () => false;
  return (sample) => wanted.some((id) => sameBytes(id, 0, column, sample * size, size));
}

/**
 * Finds the series in which one of the labels `names` spells one of the `ids`.
 *
 * @returns a mask with a 1 for each such series, or undefined if no series has any of the labels.
 */
function seriesWithIds(
  index: SeriesIndex,
  names: readonly string[],
  ids: readonly Uint8Array[],
): Uint8Array | undefined {
  const columns = index.columns.filter(({ name }) => names.includes(name));
  if (columns.length === 0 || ids.length === 0) return undefined;
  const wanted = new Set(ids.filter((id) => id.some(Boolean)).map((id) => Buffer.from(id).toString("hex")));
  const mask = new Uint8Array(index.count);
  for (const { values, valueOf } of columns) {
    const isWanted = [false, ...values.map((value) => wanted.has(value.replaceAll("-", "").toLowerCase()))];
    for (let series = 0; series < mask.length; series++) if (isWanted[valueOf[series]!]) mask[series] = 1;
  }
  return mask;
}
