import type { ProfileKind } from "../../parsed/parsed-profile.ts";
import { cpuTime, memoryBytes, wallTime, type OptionsWithKind } from "../../reading/profiles.ts";

export type SpeedscopeOptions = OptionsWithKind & {
  /**
   * Whether the sender chose `kind` with a suffix such as `.wall`. If not, `kind` is only a
   * default.
   */
  readonly hasKindSuffix?: boolean | undefined;
};

const NANOS_PER_UNIT = new Map([
  ["nanoseconds", 1],
  ["microseconds", 1e3],
  ["milliseconds", 1e6],
  ["seconds", 1e9],
]);

export const UNITS: readonly string[] = [...NANOS_PER_UNIT.keys(), "bytes", "none"];

const UNSPECIFIED_BYTES: ProfileKind = { name: "memory", sampleTypes: [{ type: "samples", unit: "bytes" }] };

/**
 * Decides what a profile measures, since the format records only its unit. We look at the profile's
 * name first, because Austin writes different quantities, such as CPU time and wall time, into one
 * file, and they must not be added up. If the name does not decide, we use the kind that the sender
 * chose, provided that it fits the unit.
 */
export function chooseKind(
  { name, unit }: { readonly name: string; readonly unit: string },
  defaultTime: (nanosPerValue: number) => ProfileKind,
  { kind, hasKindSuffix }: SpeedscopeOptions,
): ProfileKind {
  const chosen = hasKindSuffix === true ? kind : undefined;
  if (unit === "bytes") {
    if (/^memory (?:release|deallocation)\b/i.test(name)) return memoryBytes("free_space");
    return rescaled(chosen, "bytes", 1) ?? UNSPECIFIED_BYTES;
  }
  const scale = NANOS_PER_UNIT.get(unit);
  if (scale === undefined) return kind;
  if (/^cpu time\b/i.test(name)) return cpuTime(scale);
  if (/^wall time\b/i.test(name) || chosen?.name === "wall") return wallTime(scale);
  if (chosen?.name === "process_cpu") return cpuTime(scale);
  return rescaled(chosen, "nanoseconds", scale) ?? defaultTime(scale);
}

function rescaled(kind: ProfileKind | undefined, unit: string, scale: number): ProfileKind | undefined {
  if (kind?.sampleTypes[0]?.unit !== unit) return undefined;
  return { ...kind, sampleTypes: [{ ...kind.sampleTypes[0], scale }] };
}
