import { create } from "@bufbuild/protobuf";
import { type ExactColumn, WORD } from "@hearth/columns";
import {
  type SampleSelector,
  SampleSelectorSchema,
  type MatchedSum,
  MatchedSumSchema,
} from "@hearth/proto/hearth/query/v1";
import { frameTests, type StackTest } from "./frame-filter.ts";
import { StackMatcher } from "./stack-matcher.ts";
import { selectProfiles } from "./select-rows.ts";
import { idPredicate, type SamplePredicate, seriesWithIds } from "./select-samples.ts";
import { type Needs, readsSamples, type Selection } from "../selection.ts";
import type { SharedTables } from "../stacks/shared-tables.ts";

const ALL_SAMPLES = create(SampleSelectorSchema);

/** Applies the selector of one query to each dataset of a leaf. */
export class SampleFilter {
  /** The filter reads this from a dataset. A query adds it to its own needs. */
  readonly needs: Needs;
  /** Whether the filter can drop some of the samples of a row. */
  readonly dropsSamples: boolean;
  readonly selector: SampleSelector;
  readonly #tests: StackTest[] = [];
  /** All pages of a dataset have the same stack traces. */
  readonly #kept = new WeakMap<object, Uint8Array>();
  #matchedTotal = 0;

  constructor(selector: SampleSelector | undefined, tables: SharedTables) {
    this.selector = selector ?? ALL_SAMPLES;
    const { spanIds, traceIds, callSite, withFunctions, withoutFunctions, frameFilter } = this.selector;
    const hasSpans = spanIds.length + traceIds.length > 0;
    if (withFunctions.length + withoutFunctions.length > 0) {
      const groups = [...withFunctions.map((name) => [name]), withoutFunctions];
      // The bits of all wanted functions are set, and the next bit, for unwanted ones, is clear.
      this.#tests.push({
        matcher: StackMatcher.containing(groups, tables),
        wanted: 2 ** withFunctions.length - 1,
      });
    }
    if (callSite.length > 0)
      this.#tests.push({ matcher: StackMatcher.startingWith(callSite, tables), wanted: callSite.length });
    if (frameFilter) this.#tests.push(...frameTests(frameFilter, tables));
    this.needs = { samples: hasSpans, calls: this.#tests.length > 0 };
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

  /** Returns a 1 for each stack trace of the dataset that passes, or undefined if all do. */
  stacks({ calls }: Pick<Selection, "calls">): Uint8Array | undefined {
    if (!calls || !this.needs.calls) return undefined;
    if (this.#kept.has(calls)) return this.#kept.get(calls);
    const kept = new Uint8Array(calls.numberOf.length).fill(1);
    for (const { matcher, wanted } of this.#tests) {
      const found = matcher.of(calls);
      for (let i = 0; i < kept.length; i++) kept[i]! &= found[i] === wanted ? 1 : 0;
    }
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
