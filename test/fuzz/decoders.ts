import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { crc32 } from "node:zlib";

import {
  BlockWriter,
  buildSegment,
  decodeBlockMeta,
  decodeLogBatches,
  decodeLogRows,
  decodeNames,
  decodeProfiles,
  decodeSamples,
  decodeSeriesSection,
  decodeSummary,
  decodeSummaryHead,
  decodeSymbols,
  fetchSections,
  MemoryPartSink,
  type DatasetMeta,
  type SectionKind,
  type StoredRows,
  type StoredSection,
  type SummaryHead,
  type SummaryPage,
} from "@hearth/block";
import { readBlockMeta } from "@hearth/block/testing";
import { decodeOtlpExport, decodeOtlpExportJson } from "@hearth/formats/otlp";
import { decodePprof, gunzipBounded } from "@hearth/formats/pprof";
import { parseProfileType, parseSelector } from "@hearth/labels";
import {
  decodeProfileColumns,
  encodeProfileColumns,
  joinRows,
  joinSamples,
  ProfileMerger,
} from "@hearth/profile";
import { buildProfileColumns } from "@hearth/testing";
import { decodeTree, encodeTree, TreeBuilder } from "@hearth/tree";

/** A decoder of untrusted bytes. */
export interface Decoder {
  readonly name: string;
  /** Valid inputs for the fuzzer to mutate. */
  readonly corpus: readonly Uint8Array[];
  readonly decode: (bytes: Uint8Array) => unknown;
}

const MAX_PROFILE_BYTES = 4 << 20;
const otlpFixtures = join(import.meta.dirname, "..", "..", "libs", "formats", "test", "otlp", "fixtures");
const goldenProfiles = join(import.meta.dirname, "..", "golden", "profiles");

/** Returns all the library decoders to fuzz, each with its corpus. */
export async function loadDecoders(): Promise<Decoder[]> {
  const profile = profileColumns();
  const columns = encodeProfileColumns(profile);
  const segment = buildSegment({
    id: "01J2VJQPYDC160REPAD2VN88XN",
    shard: 1,
    createdBy: "fuzz",
    datasets: [{ tenant: "acme", service: "api", batches: [columns] }],
  });
  return [
    {
      name: "pprof",
      corpus: filesOf(goldenProfiles, /\.pb(?:\.gz)?$/u),
      decode: (bytes) => decodePprof(gunzipBounded(bytes, { maxSizeBytes: MAX_PROFILE_BYTES })),
    },
    {
      name: "OTLP binary",
      corpus: filesOf(otlpFixtures, /\.pb$/u),
      decode: (bytes) => decodeOtlpExport(bytes),
    },
    {
      name: "OTLP JSON",
      corpus: filesOf(otlpFixtures, /\.json$/u),
      decode: (bytes) => decodeOtlpExportJson(bytes),
    },
    { name: "profile columns", corpus: [columns], decode: decodeProfileColumns },
    { name: "tree", corpus: [encodeTree(smallTree())], decode: decodeTree },
    { name: "block metadata", corpus: [segment.meta], decode: decodeBlockMeta },
    { name: "block", corpus: [segment.bytes], decode: readBlockMeta },
    ...(await sectionDecoders(settledBlock(profile))),
    ...(await logDecoders(segment.bytes)),
    {
      name: "selector",
      corpus: texts(['{a="b", c!~"d.*|e"}', "{}", '{"x.y"=~"[^a]+", b=""}']),
      decode: asText(parseSelector),
    },
    {
      name: "profile type",
      corpus: texts(["process_cpu:cpu:nanoseconds:cpu:nanoseconds"]),
      decode: asText(parseProfileType),
    },
  ];
}

/**
 * Returns a decoder for each section of a block. In production, sections are CRC-checked first, so
 * these decoders rarely see corrupt input. Even so, corrupt input must not crash the process.
 */
async function sectionDecoders(block: Uint8Array): Promise<Decoder[]> {
  const { dataset, sections } = await readSections(block);
  const names = decodeNames(sections.get("names")!);
  const symbols = decodeSymbols(sections.get("symbols")!, names);
  const samples = dataset.sampleCount;
  const stacktraceCount = symbols.stacktraces.parent.length;
  const decodeRows = (bytes: Uint8Array): StoredRows =>
    decodeProfiles(bytes, { series: dataset.seriesCount, samples });
  const stored = decodeRows(sections.get("profiles")!);
  return namedDecoders(sections, {
    series: decodeSeriesSection,
    // Mutated rows that decode successfully could still break the samples decoder, so we pass them
    // on to that decoder too.
    profiles: (bytes) =>
      decodeSamples(sections.get("samples")!, { stored: decodeRows(bytes), stacktraceCount }),
    names: decodeNames,
    samples: (bytes) => decodeSamples(bytes, { stored, stacktraceCount }),
    symbols: (bytes) => decodeSymbols(bytes, names),
    summary: (bytes) => readSummary(decodeSummaryHead(bytes), sections.get("sums")!, sections),
    sums: (bytes) => readSummary(decodeSummaryHead(sections.get("summary")!), bytes, sections),
  });
}

/**
 * Decodes the pages of all types. They get fresh checksums, so that damage reaches the decoders.
 */
function readSummary({ types, frames }: SummaryHead, sums: Uint8Array, sections: Sections): unknown {
  const part = (stored: Uint8Array, page?: SummaryPage): StoredSection => {
    const plain = {
      offset: 0,
      sizeBytes: stored.length,
      rawSizeBytes: stored.length,
      codec: "none",
    } as const;
    return { section: { ...plain, ...page, kind: "sums", crc: crc32(stored) }, stored };
  };
  return types.map((type) => {
    const pages = [frames, ...type.pages].map((page) =>
      part(sums.subarray(page.offset, page.offset + page.sizeBytes), page),
    );
    return decodeSummary([part(sections.get("names")!), ...pages], type, "fuzz");
  });
}

async function logDecoders(segment: Uint8Array): Promise<Decoder[]> {
  const { dataset, sections } = await readSections(segment);
  return namedDecoders(sections, {
    rows: (bytes) => joinRows(decodeLogRows(bytes, dataset)),
    batches: (bytes) => joinSamples(decodeLogBatches(bytes, dataset)),
  });
}

type Sections = ReadonlyMap<SectionKind, Uint8Array>;

async function readSections(block: Uint8Array): Promise<{ dataset: DatasetMeta; sections: Sections }> {
  const dataset = readBlockMeta(block).datasets[0]!;
  const kinds = dataset.sections.map(({ kind }) => kind);
  const reader = {
    read: (offset: number, length: number) => Promise.resolve(block.slice(offset, offset + length)),
  };
  const { signal } = new AbortController();
  return { dataset, sections: await fetchSections(dataset, kinds, { reader, block: "fuzz" }, signal) };
}

function namedDecoders(
  sections: Sections,
  decoders: Partial<Record<SectionKind, Decoder["decode"]>>,
): Decoder[] {
  return Array.from(sections, ([kind, bytes]) => ({
    name: `section ${kind}`,
    corpus: [bytes],
    decode: decoders[kind]!,
  }));
}

/** Builds a block with a single dataset that contains every kind of section. */
function settledBlock(profile: ReturnType<typeof profileColumns>): Uint8Array {
  const sink = new MemoryPartSink();
  const identity = { tenant: "acme", shard: 1, level: 2, createdBy: "" };
  const writer = new BlockWriter(identity, sink);
  const merger = new ProfileMerger();
  merger.add(profile);
  writer.addDataset("acme", "api", merger.build());
  writer.finish("01J2VJQPYDC160REPAD2VN88XN");
  return sink.build();
}

const PROFILE_TYPE = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";

function profileColumns(): ReturnType<typeof buildProfileColumns> {
  const labels = { __profile_type__: PROFILE_TYPE, service_name: "api" };
  return buildProfileColumns(
    Array.from({ length: 20 }, (_, id) => ({
      labels: { ...labels, pod: `pod-${id % 3}` },
      timeMs: 1_772_445_600_000 + id,
      id,
      samples: [
        ["main;handle;render", BigInt(id) << 40n, 1],
        [`main;handle;query${id % 7}`, 7n],
      ],
    })),
  );
}

function smallTree(): ReturnType<TreeBuilder["build"]> {
  const builder = new TreeBuilder();
  for (let i = 0; i < 50; i++) {
    const parent = builder.child(0, builder.name(`function${i % 7}`));
    builder.addSelf(builder.child(parent, builder.name(`leaf${i}`)), i * 2 ** 45);
  }
  return builder.build();
}

function filesOf(folder: string, pattern: RegExp): Uint8Array[] {
  const names = readdirSync(folder).filter((name) => pattern.test(name));
  return names.map((name) => readFileSync(join(folder, name))).filter(({ length }) => length < 60_000);
}

function texts(list: readonly string[]): Uint8Array[] {
  return list.map((text) => Buffer.from(text));
}

function asText(decode: (text: string) => unknown): Decoder["decode"] {
  return (bytes) => decode(Buffer.from(bytes).toString());
}
