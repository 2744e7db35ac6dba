import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { zstdDecompressSync } from "node:zlib";

import {
  ANY_SPAN,
  BlockWriter,
  buildSegment,
  decodeBlockMeta,
  decodeSubsamples,
  decodeBatches,
  decodeBatchRows,
  decodeNames,
  decodeProfiles,
  decodeSeriesSection,
  decodeSummedRows,
  decodeSymbols,
  fetchPagesWithIds,
  fetchSections,
  MemoryPartSink,
  pageOfRetainedSamples,
  type DatasetMeta,
  type SectionKind,
  type StoredRows,
  kindOfLevel,
} from "@hearth/block";
import { readBlockMeta } from "@hearth/block/testing";
import { heap } from "@hearth/columns";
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

import { decodeRetainedSamples } from "../../../libs/block/src/subsamples/subsamples-section.ts";
import { decodeSamplePage } from "../../../libs/block/src/sections/samples-section.ts";
import { never, readerOf } from "../../../libs/block/test/support/merge-fixture.ts";
import { ParquetValues } from "./parquet-values.ts";

/** A decoder of untrusted bytes. */
export interface Decoder {
  readonly name: string;
  /** Valid inputs for the fuzzer to mutate. */
  readonly corpus: readonly Uint8Array[];
  readonly decode: (bytes: Uint8Array) => unknown;
}

const MAX_PROFILE_BYTES = 4 << 20;
const otlpFixtures = join(
  import.meta.dirname,
  "..",
  "..",
  "..",
  "libs",
  "formats",
  "test",
  "otlp",
  "fixtures",
);
const goldenProfiles = join(import.meta.dirname, "..", "..", "fixtures", "golden", "profiles");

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
  // The parts of `retained` are compressed one by one, so the fuzzer gets the content of one.
  const subsample = decodeSubsamples(sections.get("subsamples")!, dataset, "fuzz")[0]!;
  const { offset, sizeBytes, codec } = subsample.types[0]!.retained;
  const part = block.slice(offset, offset + sizeBytes);
  const retained = codec === "zstd" ? zstdDecompressSync(part) : part;
  const allRows = stored.rows.series.map((_, row) => row);
  const readSubsample = (own: typeof subsample, bytes: Uint8Array): unknown => {
    const parts = own.types.map(() => bytes);
    return pageOfRetainedSamples(decodeRetainedSamples(parts, own, stored.rows), stored.rows, allRows);
  };
  // The reader of pages would stop every mutation at its checksum, so we call the decoder itself.
  const readSamples = (bytes: Uint8Array, own: StoredRows): unknown =>
    own.pages.map((place, page) => {
      const { rows, positions } = own;
      const selected = rows.series
        .map((_, row) => row)
        .filter((row) => (positions.page?.[row] ?? 0) === page);
      const part = positions.page ? bytes.subarray(place.offset, place.offset + place.sizeBytes) : bytes;
      const firstSample = new Uint32Array(rows.count + 1);
      return decodeSamplePage(
        { page, bytes: part, selected },
        { stored: own, stacktraceCount },
        firstSample,
        heap,
      );
    });
  const profilesFile = new ParquetValues(sections.get("profiles")!);
  const samplesFile = new ParquetValues(sections.get("samples")!);
  const inputs = new Map(sections)
    .set("retained", retained)
    .set("profiles", profilesFile.bytes)
    .set("samples", samplesFile.bytes);
  return namedDecoders(inputs, {
    series: decodeSeriesSection,
    // Mutated rows that decode successfully could still break the samples decoder, so we pass them
    // on to that decoder too.
    profiles: (bytes) => readSamples(sections.get("samples")!, decodeRows(profilesFile.fileWith(bytes))),
    names: decodeNames,
    samples: (bytes) => readSamples(samplesFile.fileWith(bytes), stored),
    symbols: (bytes) => decodeSymbols(bytes, names),
    subsamples: (bytes) =>
      decodeSubsamples(bytes, dataset, "fuzz").map((own) => readSubsample(own, retained)),
    retained: (bytes) => readSubsample(subsample, bytes),
    // Each piece of this section has a checksum of its own, which stops most mutations.
    ids: (bytes) => {
      const section = dataset.sections.find(({ kind }) => kind === "ids")!;
      const whole = { ...section, offset: 0, sizeBytes: bytes.length };
      return fetchPagesWithIds(whole, [ANY_SPAN], readerOf(bytes), never);
    },
    // The `hours` of a rollup have the same encoding.
    minutes: (bytes) => decodeSummedRows(bytes, { ...dataset, kind: "minutes" }),
    instances: (bytes) => decodeSummedRows(bytes, { ...dataset, kind: "instances" }),
  });
}

async function logDecoders(segment: Uint8Array): Promise<Decoder[]> {
  const { dataset, sections } = await readSections(segment);
  return namedDecoders(sections, {
    rows: (bytes) => joinRows(decodeBatchRows(bytes, dataset)),
    batches: (bytes) => joinSamples(decodeBatches(bytes, dataset)),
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
  const identity = { tenant: "acme", shard: 1, kind: kindOfLevel(2), createdBy: "" };
  const writer = new BlockWriter(identity, sink, { downsampledFrom: { values: 0, rows: 0 } });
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
