import type { Labels } from "@hearth/labels";
import type { TypeAndUnit } from "@hearth/profile";
import type { OtlpProfileKind } from "./profile-kind.ts";
import type { SampleSeries } from "./sample-attributes.ts";
import type { ScopeLabels } from "./scope-labels.ts";

/**
 * The samples that one profile has for one service. This is what corresponds to a pprof profile,
 * since a sample may name a service of its own.
 */
export interface ServicePart {
  /** Index of the profile in the export. */
  readonly index: number;
  /** The labels from the resource and the scope, as received. Those of samples are left out. */
  readonly labels: Labels;
  readonly sampleType: TypeAndUnit;
  readonly sampleCount: number;
}

/**
 * A part is converted (`keep`) or left out (`skip`), or it loses its stacks, and only its total is
 * stored, under `totalLabels`.
 */
export type PartAction = "keep" | "skip" | { readonly totalLabels: Labels };

export type EvaluatePart = (part: ServicePart) => PartAction;

/** Records what to do with each part of one profile. */
export class PartActions {
  /** The series of each sample. Finding it is costly, so the conversion reuses it. */
  readonly series: readonly SampleSeries[];
  readonly #services: readonly string[];
  readonly #actions = new Map<string, PartAction>();

  constructor(
    profile: { index: number; kind: OtlpProfileKind; labels: ScopeLabels; series: readonly SampleSeries[] },
    evaluate: EvaluatePart,
  ) {
    const { index, kind, labels, series } = profile;
    this.series = series;
    this.#services = series.map((each) => labels.serviceOf(each));
    const counts = new Map<string, number>();
    for (const service of this.#services) counts.set(service, (counts.get(service) ?? 0) + 1);
    for (const [service, sampleCount] of counts) {
      const received = labels.receivedLabels(kind.name, service);
      const action = evaluate({ index, labels: received, sampleType: kind.sampleType, sampleCount });
      this.#actions.set(service, action);
    }
  }

  get skipsAll(): boolean {
    return [...this.#actions.values()].every((action) => action === "skip");
  }

  /** Returns the action for the sample at `position` in the profile. */
  of(position: number): PartAction {
    return this.#actions.get(this.#services[position]!)!;
  }
}
