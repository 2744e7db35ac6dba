import { create, toBinary } from "@bufbuild/protobuf";
import { WORD } from "@hearth/columns";
import type { EncodedResponse } from "@hearth/formats/output/message";
import { compareBytes } from "@hearth/labels";
import { decodeProfileColumns, plainBuildId, type ProfileColumns } from "@hearth/profile";
import { ListUnsymbolizedBinariesResponseSchema } from "@hearth/proto/hearth/v1";
import { ALL_MAPPING_FLAGS, stringAt, unsymbolizedMappings, type Symbols } from "@hearth/symbols";

export interface BinariesTask {
  /** The backends' encoded profile columns. */
  readonly columns: readonly Uint8Array[];
  /** Whether the columns have a single profile type, so that their values can be added up. */
  readonly hasShares: boolean;
  /**
   * Also lists binaries whose frames all have names. The caller has to check whether those came
   * from an uploaded debug file or from the profiler.
   */
  readonly includesNamed: boolean;
}

interface Binary {
  buildId: string;
  fileName: string;
  isNamed: boolean;
  self: number;
  total: number;
}

const MAX_BINARIES = 1_000;
const MAX_TEXT_LENGTH = 1_024;

/**
 * Finds the binaries with unnamed frames, and encodes them as a
 * `hearth.v1.ListUnsymbolizedBinariesResponse`. A binary is identified by its build ID, or by its
 * path if it has none.
 */
export function encodeBinariesResponse({ columns, hasShares, includesNamed }: BinariesTask): EncodedResponse {
  const found = new Map<string, Binary>();
  let sum = 0;
  for (const encoded of columns) {
    const profile = decodeProfileColumns(encoded);
    const byMapping = binariesOf(profile.symbols, found);
    if (hasShares) sum += addValues(profile, byMapping);
  }
  const listed = [...found.values()].filter(
    ({ isNamed, buildId }) => !isNamed || (includesNamed && buildId !== ""),
  );
  const binaries = listed
    .sort(
      (a, b) => b.self - a.self || compareBytes(a.fileName, b.fileName) || compareBytes(a.buildId, b.buildId),
    )
    .slice(0, MAX_BINARIES)
    .map(({ self, total, ...binary }) => ({
      ...binary,
      selfShare: self / (sum || 1),
      totalShare: total / (sum || 1),
    }));
  const schema = ListUnsymbolizedBinariesResponseSchema;
  return {
    bytes: toBinary(schema, create(schema, { binaries, totalCount: listed.length })),
    isClamped: false,
  };
}

/**
 * Returns the binary of each mapping that has unnamed frames, or is marked as fully symbolized and
 * so may have had some.
 */
function binariesOf(symbols: Symbols, found: Map<string, Binary>): Map<number, Binary> {
  const { strings, mappings, locations } = symbols;
  const unnamed = unsymbolizedMappings(symbols);
  const byMapping = new Map<number, Binary>();
  for (const mapping of new Set(locations.mapping)) {
    if (!unnamed.has(mapping) && mappings.flags[mapping] !== ALL_MAPPING_FLAGS) continue;
    const buildId = shortened(plainBuildId(stringAt(strings, mappings.buildId[mapping]!)));
    const fileName = shortened(stringAt(strings, mappings.filename[mapping]!));
    if (buildId === "" && fileName === "") continue;
    const key = buildId === "" ? `path ${fileName}` : `id ${buildId.toLowerCase()}`;
    const binary = found.get(key) ?? { buildId, fileName, isNamed: true, self: 0, total: 0 };
    if (fileName < binary.fileName) binary.fileName = fileName;
    if (unnamed.has(mapping)) binary.isNamed = false;
    found.set(key, binary);
    byMapping.set(mapping, binary);
  }
  return byMapping;
}

/** Adds the values of the samples to their binaries, and returns the sum of all samples. */
function addValues({ samples, symbols }: ProfileColumns, byMapping: ReadonlyMap<number, Binary>): number {
  const { parent, location } = symbols.stacktraces;
  const binaryAt = (stack: number) => byMapping.get(symbols.locations.mapping[location[stack]!]!);
  // Links each stack trace to its closest caller in another binary, to skip runs of frames.
  const entry = new Uint32Array(parent.length);
  for (let stack = 1; stack < parent.length; stack++) {
    const caller = parent[stack]!;
    entry[stack] = binaryAt(stack) === binaryAt(caller) ? entry[caller]! : caller;
  }
  const lastSample = new Map<Binary, number>();
  let sum = 0;
  for (let sample = 0; sample < samples.count; sample++) {
    const value = samples.value.low[sample]! + WORD * (samples.value.high?.[sample] ?? 0);
    const leaf = samples.stacktrace[sample]!;
    sum += value;
    for (let stack = leaf; stack > 0; stack = entry[stack]!) {
      const binary = binaryAt(stack);
      if (!binary || lastSample.get(binary) === sample) continue;
      lastSample.set(binary, sample);
      binary.total += value;
      if (stack === leaf) binary.self += value;
    }
  }
  return sum;
}

function shortened(text: string): string {
  return text.slice(-MAX_TEXT_LENGTH).toWellFormed();
}
