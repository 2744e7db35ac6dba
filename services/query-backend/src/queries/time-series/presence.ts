import { ProfileCounter, SharedProfiles } from "@hearth/profile";
import type { ObservedDataset } from "./observations.ts";

/** A pause of up to this share of a profile's interval is only jitter. */
const JITTER_SHARE = 0.01;

type Span = [startMs: number, endMs: number];

/**
 * Finds the times in which each group of a gauge, such as the live heap, had a running instance. A
 * group's label may occur in only some profiles of an instance. The group then still counts as
 * present for as long as that instance is, so that the groups add up to the total.
 */
export class Presence {
  readonly #series = new Map<
    bigint,
    { readonly number: number; readonly group: number; readonly spans: Span[] }
  >();
  readonly #shared = new SharedProfiles();

  add(
    { index, rows, intervals }: ObservedDataset,
    selected: Uint32Array,
    groupOf: (series: number) => number,
  ): void {
    const profiles = new ProfileCounter();
    this.#shared.forgetSets();
    for (let i = 0; i < selected.length;) {
      const own = rows.series[selected[i]!]!;
      const fingerprint = index.fingerprints[own]!;
      if (!this.#series.has(fingerprint))
        this.#series.set(fingerprint, { number: this.#series.size, group: groupOf(own), spans: [] });
      const { number, spans } = this.#series.get(fingerprint)!;
      for (; i < selected.length && rows.series[selected[i]!] === own; i++) {
        const { startMs, endMs } = intervals!.at(selected[i]!);
        append(spans, startMs, endMs, JITTER_SHARE * (endMs - startMs));
        this.#shared.link(number, profiles.add(rows, selected[i]!, 0));
      }
    }
  }

  /** Returns a function that gives the times of a group, as pairs of start and end. */
  byGroup(): (group: number) => number[] {
    const sourcesOf = new Map<number, Set<Span[]>>();
    for (const source of Map.groupBy(this.#series.values(), ({ number }) =>
      this.#shared.rootOf(number),
    ).values()) {
      const spans = union(source.flatMap((series) => series.spans));
      for (const { group } of source)
        sourcesOf.set(group, (sourcesOf.get(group) ?? new Set<Span[]>()).add(spans));
    }
    return (group) => union([...(sourcesOf.get(group) ?? [])].flat()).flat();
  }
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
