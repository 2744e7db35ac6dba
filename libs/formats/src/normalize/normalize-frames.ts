import type { PprofFunctions, PprofLocations, PprofProfile } from "../pprof/pprof-profile.ts";

import type { WorkingProfile } from "./working-profile.ts";

/**
 * Some profilers omit function names, or refer to mappings, functions or locations that are not in
 * the profile. The sample values are still valid, so we keep these stacks and give each frame the
 * best name available: its function, file, address or binary, with {@link UNKNOWN_FRAME} as the
 * last resort. Every frame needs a name, because a flame graph cannot display unnamed frames.
 */

/** The placeholder name for a frame that we know nothing about. Linux `perf` uses the same name. */
const UNKNOWN_FRAME = "[unknown]";

/**
 * Repairs the frames of a profile in place, so that all references are valid afterwards.
 *
 * @returns the number of invalid references that were repaired.
 */
export function normalizeFrames(profile: WorkingProfile): number {
  const isKnown = nameFunctions(profile);
  const brokenMappings = forgetMissingMappings(profile.pprof);
  const brokenLines = countBrokenLines(profile.pprof, isKnown);
  const brokenFrames = countBrokenFrames(profile);
  if (brokenLines > 0 || brokenFrames > 0 || hasBlankLocation(profile)) rebuildFrames(profile, isKnown);
  return brokenMappings + brokenLines + brokenFrames;
}

/**
 * Fills in each missing function name with the function's system name, or failing that, its file
 * name.
 *
 * @returns one flag per function, set to 1 if the function now has a name. The flag at index 0 is
 *   never set, because that index means "no function".
 */
function nameFunctions(profile: WorkingProfile): Uint8Array {
  const { name, systemName, filename, count } = profile.pprof.functions;
  const { stringStart, stringEnd } = profile;
  const isKnown = profile.memory.uint8(count).fill(1);
  isKnown[0] = 0;
  for (let index = 1; index < count; index++) {
    if (stringStart[name[index]!] !== stringEnd[name[index]!]) continue;
    name[index] = systemName[index]!;
    profile.mayHaveEqualFunctions = true;
    if (isEmpty(profile, name[index]!)) name[index] = filename[index]!;
    if (isEmpty(profile, name[index]!)) isKnown[index] = 0;
  }
  return isKnown;
}

function isEmpty({ stringStart, stringEnd }: WorkingProfile, string: number): boolean {
  return stringStart[string] === stringEnd[string];
}

function forgetMissingMappings({ locations, mappings }: PprofProfile): number {
  let missing = 0;
  for (let index = 1; index < locations.count; index++) {
    if (locations.mapping[index]! < mappings.count) continue;
    locations.mapping[index] = 0;
    missing++;
  }
  return missing;
}

function countBrokenLines({ lines }: PprofProfile, isKnown: Uint8Array): number {
  const { count, functionIndex } = lines;
  let broken = 0;
  for (let line = 0; line < count; line++) if (isKnown[functionIndex[line]!] !== 1) broken++;
  return broken;
}

function countBrokenFrames({ stackLocations, pprof }: WorkingProfile): number {
  const { count } = pprof.locations;
  let broken = 0;
  for (let at = 0; at < stackLocations.length; at++) if (!isLocation(stackLocations[at]!, count)) broken++;
  return broken;
}

/** Returns whether an index refers to an existing location. Index 0 means "no location". */
function isLocation(location: number, count: number): boolean {
  return location !== 0 && location < count;
}

function hasBlankLocation(profile: WorkingProfile): boolean {
  const { count, firstLine } = profile.pprof.locations;
  for (let index = 1; index < count; index++) {
    if (firstLine[index] === firstLine[index + 1] && isBlank(profile, index)) return true;
  }
  return false;
}

/** Returns whether a location has neither an address nor a binary. */
function isBlank(profile: WorkingProfile, index: number): boolean {
  const { locations, mappings } = profile.pprof;
  if (locations.addressLow[index] !== 0 || (locations.addressHigh?.[index] ?? 0) !== 0) return false;
  return isEmpty(profile, mappings.filename[locations.mapping[index]!]!);
}

/**
 * Rebuilds the location table, dropping lines whose function is missing or unnamed. A location that
 * is left with no lines, address or binary is attributed to the `[unknown]` function. References to
 * missing locations are redirected to a single new `[unknown]` location.
 */
function rebuildFrames(profile: WorkingProfile, isKnown: Uint8Array): void {
  const { pprof, memory, stackLocations } = profile;
  const { locations, lines, functions } = pprof;
  const unknownLocation = locations.count;
  const unknownFunction = functions.count;
  const firstLine = memory.uint32(locations.count + 2);
  const functionIndex = memory.uint32(lines.count + locations.count + 1);
  const line = memory.uint32(functionIndex.length);
  let count = 0;
  for (let index = 1; index < locations.count; index++) {
    firstLine[index] = count;
    for (let from = locations.firstLine[index]!; from < locations.firstLine[index + 1]!; from++) {
      if (isKnown[lines.functionIndex[from]!] !== 1) continue;
      functionIndex[count] = lines.functionIndex[from]!;
      line[count++] = lines.line[from]!;
    }
    if (count === firstLine[index] && isBlank(profile, index)) functionIndex[count++] = unknownFunction;
  }
  firstLine[unknownLocation] = count;
  functionIndex[count++] = unknownFunction;
  firstLine[unknownLocation + 1] = count;
  for (let at = 0; at < stackLocations.length; at++) {
    if (!isLocation(stackLocations[at]!, locations.count)) stackLocations[at] = unknownLocation;
  }
  profile.pprof = {
    ...pprof,
    locations: { ...withEmptyLocation(locations), firstLine },
    lines: { count, functionIndex: functionIndex.subarray(0, count), line: line.subarray(0, count) },
    functions: withFunction(functions, profile.addString(UNKNOWN_FRAME)),
  };
}

function withEmptyLocation(locations: PprofLocations): PprofLocations {
  return {
    ...locations,
    count: locations.count + 1,
    mapping: append(locations.mapping, 0),
    addressLow: append(locations.addressLow, 0),
    addressHigh: locations.addressHigh && append(locations.addressHigh, 0),
    isFolded: append(locations.isFolded, 0),
  };
}

function withFunction(functions: PprofFunctions, name: number): PprofFunctions {
  return {
    ...functions,
    count: functions.count + 1,
    name: append(functions.name, name),
    systemName: append(functions.systemName, name),
    filename: append(functions.filename, 0),
    startLine: append(functions.startLine, 0),
  };
}

function append(column: Uint32Array, item: number): Uint32Array {
  const longer = new Uint32Array(column.length + 1);
  longer.set(column);
  longer[column.length] = item;
  return longer;
}
