import type { TimeSpan } from "@hearth/block";
import { ProfileCounter, SharedProfiles } from "@hearth/profile";

import type { Sender } from "../../leaf/selection.ts";
import type { ObservedDataset } from "./observations.ts";

/** A pause of up to this share of a profile's interval is only jitter. */
const JITTER_SHARE = 0.01;

/** A period of time, not a span of a trace. */
type Span = [startMs: number, endMs: number];

/** A sender, or one series of rows that have none because they are sums. */
interface Part {
  readonly number: number;
  readonly groups: Set<number>;
  readonly spans: Span[];
}

/** The range of a chart, and its steps. One of them ends at `firstEndMs`. */
type ChartTimes = TimeSpan & Record<"firstEndMs" | "stepMs", number>;

/**
 * Finds the times in which each group of a gauge, such as the live heap, had a running instance.
 * Dividing the group's time-weighted sum by that time gives its mean, summed over instances.
 *
 * A group's label may occur in only some profiles of an instance. The group then still counts as
 * present for as long as that instance is, so that the groups add up to the total. An instance is a
 * sender. Sums have none, so there it is the series that share profiles.
 */
export class Presence {
  readonly #parts = new Map<Sender | bigint, Part>();
  readonly #shared = new SharedProfiles();

  add(
    { index, rows, intervals, senderOf }: ObservedDataset,
    selected: Uint32Array,
    groupOf: (series: number) => number,
  ): void {
    const profiles = senderOf ? undefined : new ProfileCounter();
    this.#shared.forgetSets();
    let [series, sender] = [-1, 0];
    let part!: Part;
    for (let i = 0; i < selected.length; i++) {
      const row = selected[i]!;
      if (rows.series[row] !== series || (rows.sender?.[row] ?? 0) !== sender) {
        [series, sender] = [rows.series[row]!, rows.sender?.[row] ?? 0];
        part = this.#partOf(senderOf?.(row) ?? index.fingerprints[series]!);
        part.groups.add(groupOf(series));
      }
      const { startMs, endMs } = intervals!.at(row);
      append(part.spans, startMs, endMs, JITTER_SHARE * (endMs - startMs));
      if (profiles) this.#shared.link(part.number, profiles.add(rows, row, 0));
    }
  }

  /**
   * Adds the snapshots that a filter has left out, so that it gives the same points as a group. They
   * matter only in the steps that the selected snapshots of their sender cover in part.
   */
  async complete(chart: ChartTimes, signal: AbortSignal): Promise<void> {
    for (const [sender, { spans }] of this.#parts) {
      if (typeof sender === "bigint") continue;
      for (const [startMs, endMs] of partialSteps(union(spans), chart))
        for (const own of await sender.intervalsWithin({ startMs, endMs }, signal))
          append(spans, own.startMs, own.endMs, JITTER_SHARE * (own.endMs - own.startMs));
    }
  }

  /** Returns a function that gives the times of a group, as pairs of start and end. */
  byGroup(): (group: number) => number[] {
    const instancesOf = new Map<number, Span[][]>();
    for (const parts of Map.groupBy(this.#parts.values(), ({ number }) =>
      this.#shared.rootOf(number),
    ).values()) {
      const spans = union(parts.flatMap((part) => part.spans));
      for (const group of new Set(parts.flatMap(({ groups }) => [...groups]))) {
        if (!instancesOf.has(group)) instancesOf.set(group, []);
        instancesOf.get(group)!.push(spans);
      }
    }
    return (group) => union((instancesOf.get(group) ?? []).flat()).flat();
  }

  #partOf(key: Sender | bigint): Part {
    if (!this.#parts.has(key)) {
      const number = this.#parts.size;
      this.#parts.set(key, { number, groups: new Set(), spans: [] });
    }
    return this.#parts.get(key)!;
  }
}

/** Returns the steps of a chart in which one of the spans begins or ends. */
function partialSteps(spans: readonly Span[], { firstEndMs, stepMs, ...range }: ChartTimes): Span[] {
  const edgesMs = spans.flat().filter((ms) => ms > range.startMs && ms < range.endMs);
  return union(
    edgesMs.map((ms) => {
      const startMs = firstEndMs + Math.floor((ms - firstEndMs) / stepMs) * stepMs;
      return [startMs, startMs + stepMs];
    }),
  );
}

function union(spans: Span[]): Span[] {
  const joined: Span[] = [];
  for (const [startMs, endMs] of spans.sort(([a], [b]) => a - b)) append(joined, startMs, endMs, 0);
  return joined;
}

function append(spans: Span[], startMs: number, endMs: number, maxPauseMs: number): void {
  const last = spans.at(-1);
  if (last && startMs >= last[0] && startMs <= last[1] + maxPauseMs) last[1] = Math.max(last[1], endMs);
  else spans.push([startMs, endMs]);
}
