import type { Labels } from "@hearth/labels";
import type { TypeAndUnit } from "@hearth/profile";
import type { ProfileKind } from "./profile-kind.ts";
import type { ScopeLabels } from "./scope-labels.ts";

/**
 * The samples that one profile has for one service. This is what corresponds to a pprof profile,
 * since a sample may name a service of its own.
 */
export interface ProfilePart {
  /** Index of the profile in the export. */
  readonly index: number;
  /** The labels from the resource and the scope, as received. Those of samples are left out. */
  readonly labels: Labels;
  readonly sampleType: TypeAndUnit;
  readonly sampleCount: number;
}

/** A part is converted, or left out, or reduced to one total with the given labels. */
export type PartFate = "keep" | "skip" | { readonly totalLabels: Labels };

export type JudgePart = (part: ProfilePart) => PartFate;

/** Holds the fate of each part of one profile. */
export class PartFates {
  readonly #services: readonly string[];
  readonly #fates = new Map<string, PartFate>();
  /** The number of samples in the parts that are kept as they are. */
  readonly keptSampleCount: number = 0;

  /** @param profile.services - the service of each of the profile's samples. */
  constructor(
    profile: { index: number; kind: ProfileKind; labels: ScopeLabels; services: readonly string[] },
    judge: JudgePart,
  ) {
    const { index, kind, labels, services } = profile;
    this.#services = services;
    const counts = new Map<string, number>();
    for (const service of services) counts.set(service, (counts.get(service) ?? 0) + 1);
    for (const [service, sampleCount] of counts) {
      const received = labels.receivedLabels(kind.name, service);
      const fate = judge({ index, labels: received, sampleType: kind.sampleType, sampleCount });
      this.#fates.set(service, fate);
      if (fate === "keep") this.keptSampleCount += sampleCount;
    }
  }

  get skipsAll(): boolean {
    return [...this.#fates.values()].every((fate) => fate === "skip");
  }

  /** Returns the fate of the sample at `position` in the profile. */
  of(position: number): PartFate {
    return this.#fates.get(this.#services[position]!)!;
  }
}
