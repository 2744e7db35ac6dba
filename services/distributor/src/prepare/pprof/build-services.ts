import { heap, type Memory } from "@hearth/columns";
import { canonicalLocations, countsSamples, type WorkingProfile } from "@hearth/formats/normalize";
import type { ServiceColumns } from "@hearth/formats/otlp";
import {
  maxFrameCount,
  RowBuilder,
  tooManyFrames,
  type ProfileColumns,
  type ProfileHeader,
} from "@hearth/profile";
import { finish, mix, pickSymbols, SlotTable, StringInterner, type Symbols } from "@hearth/symbols";

import { buildSymbols } from "./build-symbols.ts";
import { ExpansionBudget } from "./expansion-budget.ts";
import type { SampleLabels } from "./sample-labels.ts";
import type { StoredType } from "./sample-types.ts";
import { groupByService, type LabelGroup } from "./split-samples.ts";
import { StackTree } from "./stack-tree.ts";
import { SampleSummer } from "./sum-samples.ts";
import { malformed } from "./validate-profile.ts";

/** Input of {@link buildServices}. */
export interface ServicesInput {
  readonly profile: WorkingProfile;
  readonly types: readonly StoredType[];
  /** Indexes of the samples to store. */
  readonly samples: Uint32Array;
  readonly sampleLabels: SampleLabels;
  readonly groups: readonly LabelGroup[];
  readonly header: ProfileHeader;
  readonly rowRules: { readonly renameWallCpu: boolean };
}

export interface BuiltServices {
  readonly services: readonly ServiceColumns[];
  /** The number of values that were dropped because the sum for their stack trace was negative. */
  readonly negativeValues: number;
  /** The number of samples that remain after equal ones are summed. */
  readonly sampleCount: number;
}

/**
 * Builds the rows and symbols for each service in a profile. A service gets one row for each
 * combination of label set and sample type.
 */
export function buildServices({
  profile,
  types,
  samples,
  sampleLabels,
  groups,
  header,
  rowRules,
}: ServicesInput): BuiltServices {
  if (groups.every(({ positions }) => positions.length === 0))
    return { services: [], negativeValues: 0, sampleCount: 0 };
  const budget = new ExpansionBudget();
  for (const { labels } of groups) budget.addSeries(labels, header.sampleTypes.length);
  const { symbols, stacktrace } = buildStacks(profile, samples);
  const { value } = profile.pprof.samples;
  const summer = new SampleSummer({
    stacktrace,
    stacktraceCount: symbols.stacktraces.parent.length,
    sample: samples,
    value,
    typeCount: profile.pprof.sampleTypes.length,
    types,
    isAllOrNothing: countsSamples(types.map(({ type }) => type)),
    spanId: sampleLabels.spanId,
    traceId: sampleLabels.traceId,
    memory: profile.memory,
  });
  const services: ServiceColumns[] = [];
  for (const [serviceName, own] of groupByService(groups)) {
    const builder = new RowBuilder(rowRules, profile.memory);
    for (const { labels, positions } of own) builder.add(header, { labels, ...summer.sum(positions) });
    if (builder.rowCount > 0) services.push({ serviceName, profile: builder.build(symbols) });
  }
  const { negativeSums: negativeValues, sampleCount } = summer;
  // A single service normally uses all of the symbols, so we are done. If there are several
  // services, or if dropping negative values may have left symbols unused, each service gets a copy
  // of just the symbols it needs.
  if (services.length < 2 && negativeValues === 0) return { services, negativeValues, sampleCount };
  return {
    services: services.map(({ serviceName, profile: rows }) => ({
      serviceName,
      profile: withOwnSymbols(rows, profile.memory),
    })),
    negativeValues,
    sampleCount,
  };
}

interface Stacks {
  readonly symbols: Symbols;
  /** For each selected sample, the index of its stack trace. */
  readonly stacktrace: Uint32Array;
}

function buildStacks(profile: WorkingProfile, samples: Uint32Array): Stacks {
  const { stackLocations, stackStart, stackEnd, memory } = profile;
  if (profile.mayHaveEqualFunctions) mergeEqualFunctions(profile);
  const { first, dropsAddress } = canonicalLocations(profile.pprof, memory);
  const tree = new StackTree(profile.pprof.locations.count, memory);
  const stacktrace = memory.uint32(samples.length);
  for (let position = 0; position < samples.length; position++) {
    const sample = samples[position]!;
    stacktrace[position] = tree.insert(stackLocations, stackStart[sample]!, stackEnd[sample]!, first);
  }
  checkFrameCount(profile, tree);
  const symbols = buildSymbols(profile, {
    locations: tree.usedLocations,
    dropsAddress,
    stacktraces: tree.view(),
  });
  return { symbols, stacktrace };
}

/**
 * Checks that the stack traces do not expand to too many frames. A single location can stand for
 * many frames because of inlined calls.
 *
 * @throws {ProfileRejectedError} if the stack traces have far more frames than locations.
 */
function checkFrameCount({ pprof, stackLocations }: WorkingProfile, tree: StackTree): void {
  const { firstLine } = pprof.locations;
  const { usedLocations } = tree;
  let frameCount = 0;
  const numbers = tree.view().location;
  for (let node = 0; node < numbers.length; node++) {
    const location = usedLocations[numbers[node]!]!;
    frameCount += firstLine[location + 1]! - firstLine[location]!;
  }
  const limit = maxFrameCount(stackLocations.length);
  if (frameCount > limit) throw malformed(tooManyFrames(limit));
}

/**
 * Returns a service's profile with only the symbols that the service uses. All services in an
 * upload start out sharing one symbol table, but their profiles are sent to different segment
 * writers. Sending the whole table to every writer would be wasteful: in an export with 60
 * services, each service uses only a few percent of the symbols.
 */
export function withOwnSymbols(profile: ProfileColumns, memory: Memory = heap): ProfileColumns {
  const { samples } = profile;
  const { symbols, remap } = pickSymbols(profile.symbols, samples.stacktrace, memory);
  const stacktrace = memory.uint32(samples.count);
  for (let i = 0; i < stacktrace.length; i++) stacktrace[i] = remap[samples.stacktrace[i]!]!;
  return { ...profile, symbols, samples: { ...samples, stacktrace } };
}

/**
 * Makes all lines refer to the first of several functions that renaming has made equal, such as the
 * instances of a generic Go function. Their locations and stacks then merge like any other
 * duplicates, so that their values are summed before negative sums are dropped.
 */
function mergeEqualFunctions(profile: WorkingProfile): void {
  const { functions, lines } = profile.pprof;
  const { name, systemName, filename, startLine, count } = functions;
  const string = firstEqualStrings(profile);
  const first = profile.memory.uint32(count);
  const table = new SlotTable(count, profile.memory);
  let index = 1;
  const isEqual = (other: number): boolean =>
    name[other] === name[index] &&
    systemName[other] === systemName[index] &&
    filename[other] === filename[index] &&
    startLine[other] === startLine[index];
  for (; index < count; index++) {
    name[index] = string[name[index]!]!;
    systemName[index] = string[systemName[index]!]!;
    filename[index] = string[filename[index]!]!;
    const hash = finish(
      mix(mix(mix(mix(0, name[index]!), systemName[index]!), filename[index]!), startLine[index]!),
    );
    const known = table.find(hash, isEqual);
    if (known < 0) table.put(hash, index);
    first[index] = known < 0 ? index : known;
  }
  if (table.count === count - 1) return;
  const { functionIndex } = lines;
  for (let line = 0; line < lines.count; line++) functionIndex[line] = first[functionIndex[line]!]!;
}

/**
 * Maps each string to the first one that has become equal to it, or to itself. To save time, we
 * compare only strings that have the same length as some rewritten string.
 */
function firstEqualStrings(profile: WorkingProfile): Uint32Array {
  const { bytes, stringStart, stringEnd, stringCount, changedStrings, memory } = profile;
  const lengths = new Set(changedStrings.map((index) => stringEnd[index]! - stringStart[index]!));
  const interner = new StringInterner(memory, changedStrings.length);
  const firstOfId = memory.uint32(stringCount + 1);
  const first = memory.uint32(stringCount);
  for (let index = 1; index < stringCount; index++) {
    const start = stringStart[index]!;
    const end = stringEnd[index]!;
    first[index] = lengths.has(end - start)
      ? (firstOfId[interner.intern(bytes, start, end)] ||= index)
      : index;
  }
  return first;
}
