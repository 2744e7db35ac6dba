import type { ProfileKind } from "../../parsed/parsed-profile.ts";
import { kindOf } from "../../parsed/stated-kind.ts";
import {
  cpuTime,
  memoryBytes,
  SAMPLE_COUNT,
  wallTime,
  type OptionsWithKind,
} from "../../reading/profiles.ts";

export type SpeedscopeOptions = OptionsWithKind & {
  /** Whether the sender chose `kind` with a suffix such as `.wall`, or it is just a default. */
  readonly hasKindSuffix?: boolean | undefined;
};

/** The properties of a whole file that help to interpret each of its profiles. */
interface FileInfo {
  readonly exporter: string;
  /** The unit of each profile. */
  readonly units: readonly string[];
}

const NANOS_PER_UNIT = new Map([
  ["nanoseconds", 1],
  ["microseconds", 1e3],
  ["milliseconds", 1e6],
  ["seconds", 1e9],
]);

export const UNITS: readonly string[] = [...NANOS_PER_UNIT.keys(), "bytes", "none"];

const UNSPECIFIED_BYTES: ProfileKind = { name: "memory", sampleTypes: [{ type: "samples", unit: "bytes" }] };
const MEMORY_COUNT: ProfileKind = { name: "memory", sampleTypes: [SAMPLE_COUNT] };
const EVENT_COUNT: ProfileKind = { name: "events", sampleTypes: [SAMPLE_COUNT] };

/** By default, memray reports the memory that was in use at the peak. */
const MEMRAY_BYTES = kindOf({ suffix: "inuse_space" });

/**
 * Decides what a profile measures, since the format records only its unit. We look at the profile's
 * name first, because Austin writes different quantities, such as CPU time and wall time, into one
 * file, and they must not be added up. If the name does not decide, we use the kind that the sender
 * chose, provided that it fits the unit.
 */
export function chooseKind(
  { name, unit }: { readonly name: string; readonly unit: string },
  file: FileInfo,
  options: SpeedscopeOptions,
): ProfileKind {
  const { kind, hasKindSuffix } = options;
  const chosen = hasKindSuffix === true ? kind : undefined;
  if (unit === "bytes") {
    if (/^memory (?:release|deallocation)\b/i.test(name)) return memoryBytes("free_space");
    return (
      rescaled(chosen, "bytes", 1) ?? (file.exporter.startsWith("memray") ? MEMRAY_BYTES : UNSPECIFIED_BYTES)
    );
  }
  const scale = NANOS_PER_UNIT.get(unit);
  if (scale === undefined) return unitlessKind(name, file, options);
  if (/^cpu time\b/i.test(name)) return cpuTime(scale);
  if (/^wall time\b/i.test(name) || chosen?.name === "wall") return wallTime(scale);
  if (chosen?.name === "process_cpu") return cpuTime(scale);
  // A file with several profiles is treated as wall time by default, because existing queries
  // expect that. py-spy is an exception: it writes one profile per thread, and its values are CPU
  // time because it leaves out idle time by default.
  const defaultTime = file.units.length > 1 && !file.exporter.startsWith("py-spy") ? wallTime : cpuTime;
  return rescaled(chosen, "nanoseconds", scale) ?? defaultTime(scale);
}

/**
 * Decides what a profile without a unit counts. It is sampled time only if nothing in the file
 * speaks against that.
 */
function unitlessKind(name: string, file: FileInfo, options: SpeedscopeOptions): ProfileKind {
  const { kind, hasKindSuffix } = options;
  // Only a title of plain words describes the values. Other names are threads or command lines.
  const title = /^[a-z _()]+$/i.test(name) ? name.toLowerCase().replaceAll("_", " ") : "";
  const { unit } = kind.sampleTypes[0]!;
  if (hasKindSuffix === true && unit === "count") return kind;
  // Other profiles in this file have a unit of time. If this profile measured time too, the
  // exporter would have said so, so we treat its values as counts.
  if (file.units.some((each) => NANOS_PER_UNIT.has(each)) && !file.units.includes("bytes"))
    return EVENT_COUNT;
  if (file.units.includes("bytes") || file.exporter.startsWith("memray")) {
    if (/\bcpu\b/.test(title)) return kindOf({ sampleRateHz: options.sampleRateHz });
    const { type } = chooseKind({ name: "", unit: "bytes" }, file, options).sampleTypes[0]!;
    return type.endsWith("_space") ? kindOf({ suffix: type.replace("_space", "_objects") }) : MEMORY_COUNT;
  }
  if (hasKindSuffix === true) return kind;
  if (/\bbytes\b/.test(title)) return UNSPECIFIED_BYTES;
  const assumption =
    "a profile states no unit, so its values were assumed to be counts, as its name suggests; to change that, " +
    "end the service's name with a suffix such as .cpu, .inuse_space or .alloc_objects";
  if (/\b(?:allocs?|allocations?|allocated|objects?|memory|heap)\b/.test(title))
    return { ...MEMORY_COUNT, assumption };
  return /\b(?:calls|exceptions|faults|misses|instructions)\b/.test(title)
    ? { ...EVENT_COUNT, assumption }
    : kind;
}

function rescaled(kind: ProfileKind | undefined, unit: string, scale: number): ProfileKind | undefined {
  if (kind?.sampleTypes[0]?.unit !== unit) return undefined;
  return { ...kind, sampleTypes: [{ ...kind.sampleTypes[0], scale }] };
}
