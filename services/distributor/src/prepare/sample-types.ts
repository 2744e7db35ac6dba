import { storedTypeName, withLabels, type Labels } from "@hearth/labels";

import type { Relabel } from "./prepare-input.ts";
import type { WorkingProfile } from "./working-profile.ts";

/** A sample type to store. */
export interface StoredType {
  readonly type: string;
  readonly unit: string;
  /**
   * Indexes of the values to sum for each sample. There are several if the profile lists the type
   * repeatedly.
   */
  readonly columns: readonly number[];
}

/**
 * Converts names of sample types to their stored form. The new names are added as strings, since
 * the old strings may be used elsewhere.
 */
export function renameSampleTypes(profile: WorkingProfile): void {
  const sampleTypes = profile.pprof.sampleTypes.map((sampleType) => {
    if (sampleType.type >= profile.stringCount) return sampleType; // refused later, with the name of the field
    const name = profile.text(sampleType.type);
    const renamed = storedTypeName(name);
    if (renamed === name) return sampleType;
    return { ...sampleType, type: profile.addString(Buffer.from(renamed)) };
  });
  profile.pprof = { ...profile.pprof, sampleTypes };
}

/**
 * Returns whether one of the sample types is the count `samples`. All values of a sample then
 * describe the same events, so if one is negative, all are wrong. Other profiles measure
 * independent things, such as allocated memory and memory in use, so some values can be wrong and
 * others right.
 */
export function countsSamples(types: readonly string[]): boolean {
  return types.includes("samples");
}

/**
 * Returns the names of sample types in a profile that is not validated yet. Indexes out of range
 * are skipped.
 */
export function sampleTypeNames(profile: WorkingProfile): string[] {
  return profile.pprof.sampleTypes
    .filter(({ type }) => type < profile.stringCount)
    .map(({ type }) => profile.text(type));
}

/** Returns the distinct sample types that the tenant's relabeling rules keep. */
export function storedTypes(
  profile: WorkingProfile,
  labels: Labels,
  relabel: Relabel | undefined,
): StoredType[] {
  const stored = new Map<string, StoredType & { readonly columns: number[] }>();
  for (const [column, sampleType] of profile.pprof.sampleTypes.entries()) {
    const type = profile.text(sampleType.type);
    const unit = profile.text(sampleType.unit);
    if (relabel && !relabel(withLabels(labels, { __type__: type, __unit__: unit }))) continue;
    const key = JSON.stringify([type, unit]);
    const known = stored.get(key);
    if (known === undefined) stored.set(key, { type, unit, columns: [column] });
    else known.columns.push(column);
  }
  return [...stored.values()];
}
