import { fromBinary } from "@bufbuild/protobuf";
import type { WeightedCallTree } from "@hearth/analysis";
import { chooseFormat, detectFormat, parseRecording, toPprof, type FileFormat } from "@hearth/formats";
import { decodePprof } from "@hearth/formats/pprof";
import { PushRequestSchema } from "@hearth/proto/push/v1";

import { textAt, TreeCollector } from "./tree-collector.ts";
import { unwrap } from "./unwrap.ts";

export type { FileFormat };

export interface SampleType {
  /** The kind of profile, such as `mutex`. A pprof file does not state it. */
  readonly group: string;
  readonly type: string;
  readonly unit: string;
}

export interface LocalProfile extends SampleType {
  readonly tree: WeightedCallTree;
}

export interface FileContent {
  readonly format: FileFormat;
  /** One profile for each sample type that has samples. */
  readonly profiles: readonly LocalProfile[];
  readonly warnings: readonly string[];
}

/** These formats do not state a sampling rate, so their values are shown as counts. */
const COUNTED: ReadonlySet<FileFormat> = new Set(["folded", "lines", "tree", "trie"]);
const PART_BYTES = 16 << 20;
const ADDRESS_FRAME = /!0x[\da-f]+$/u;

/**
 * Reads a file with the server's parsers.
 *
 * @param chosenFormat - overrides format detection.
 * @throws if the file is unreadable or has no samples.
 */
export async function readFile(file: Blob, chosenFormat?: FileFormat): Promise<FileContent> {
  const bytes = await unwrap(file);
  const isPush = chosenFormat === undefined && pushedProfiles(bytes).length > 0;
  const hints = { stated: chosenFormat, fileName: file instanceof File ? file.name : undefined };
  return readAs(isPush ? "pprof" : chooseFormat(bytes, hints), bytes);
}

async function readAs(format: FileFormat, bytes: Uint8Array): Promise<FileContent> {
  const warnings: string[] = [];
  const collected = new Map<string, SampleType & { readonly collector: TreeCollector }>();
  for await (const [group, part] of pprofParts(format, bytes, (message) => warnings.push(message))) {
    const pprof = decodePprof(part);
    for (const [index, sampleType] of pprof.sampleTypes.entries()) {
      const [type, unit] = [textAt(pprof, sampleType.type), textAt(pprof, sampleType.unit)];
      const key = [group, type, unit].join(":");
      if (!collected.has(key)) collected.set(key, { group, type, unit, collector: new TreeCollector() });
      collected.get(key)!.collector.add(pprof, index);
    }
  }
  const entries = [...collected.values()];
  if (entries.some(({ collector }) => collector.negativeCount > 0))
    warnings.push("Samples with negative values are not shown.");
  const profiles = entries
    .filter(({ collector }) => collector.total > 0)
    .map(({ collector, ...sampleType }) => ({ ...sampleType, tree: collector.build() }));
  if (profiles.length === 0) throw new Error(warnings[0] ?? "There are no samples.");
  if (profiles.some(({ tree }) => tree.names.some((name) => ADDRESS_FRAME.test(name))))
    warnings.push("Some frames show addresses, because the file has no function names for them.");
  return { format, profiles, warnings };
}

async function* pprofParts(
  format: FileFormat,
  bytes: Uint8Array,
  warn: (message: string) => void,
): AsyncGenerator<[group: string, pprof: Uint8Array]> {
  if (format === "pprof") {
    const pushed = pushedProfiles(bytes);
    if (pushed.length === 0) yield ["", bytes];
    for (const profile of pushed) yield ["", await unwrap(profile)];
    return;
  }
  const sampleRateHz = COUNTED.has(format) ? 0 : undefined;
  for (const profile of parseRecording(format, bytes, { sampleRateHz, warn }))
    for (const part of toPprof(profile, PART_BYTES))
      yield [COUNTED.has(format) ? "" : profile.kind.name, part];
}

/** Returns the profiles in the body of a Push request, or none if the bytes are something else. */
function pushedProfiles(bytes: Uint8Array): Blob[] {
  if (detectFormat(bytes) !== undefined) return [];
  try {
    const { series } = fromBinary(PushRequestSchema, bytes);
    return series.flatMap(({ samples }) => samples.map(({ rawProfile }) => new Blob([rawProfile.slice()])));
  } catch {
    return [];
  }
}
