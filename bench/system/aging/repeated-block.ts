/**
 * Generating a month would take hours, so we store generated blocks again at other times. The
 * repeats have the same samples and subsamples, so their sampling errors don't cancel out.
 */
import { randomBytes } from "node:crypto";
import { closeSync, mkdirSync, openSync, writeSync } from "node:fs";
import { dirname, join } from "node:path";
import { crc32 } from "node:zlib";

import {
  type BlockMeta,
  BlockWriter,
  type DatasetMeta,
  decodeProfiles,
  encodeBlockMeta,
  MemoryPartSink,
  type Section,
} from "@hearth/block";
import { blockObjectKey } from "@hearth/object-store";
import type { ProfileColumns } from "@hearth/profile";
import { ulidFrom } from "@hearth/runtime";

import { encodeTrailer, TRAILER_SIZE_BYTES } from "../../../libs/block/src/codec/trailer.ts";
import { encodeProfiles } from "../../../libs/block/src/sections/profiles-section.ts";
import { Original, type Part, uncompressed } from "./next-release.ts";

export interface Repeat {
  /** How much earlier the repeat is. It must be a whole number of minutes. */
  readonly ageMs: number;
  /** Without this, the labels and symbols stay as they are. */
  readonly releaseOf?: (service: string) => number;
  /** Tells whether the file has a hole in place of a dataset's samples, which saves disk space. */
  readonly lacksSamples?: (dataset: DatasetMeta) => boolean;
}

type Times = Pick<BlockMeta, "minTimeMs" | "maxTimeMs">;

export class RepeatedBlock {
  readonly #meta: BlockMeta;
  readonly #originals: readonly Original[];

  constructor(
    identity: Pick<BlockMeta, "tenant" | "kind">,
    datasets: Iterable<readonly [service: string, ProfileColumns]>,
  ) {
    const sink = new MemoryPartSink();
    const writer = new BlockWriter({ ...identity, shard: 1, createdBy: "" }, sink);
    for (const [service, columns] of datasets) writer.addDataset(identity.tenant, service, columns);
    this.#meta = writer.finish("original");
    const bytes = sink.build();
    this.#originals = this.#meta.datasets.map((dataset) => new Original(dataset, bytes));
  }

  /** Writes a block into the folder of a bucket. */
  write(folder: string, repeat: Repeat): BlockMeta {
    const times = earlier(this.#meta, repeat);
    const newId = (): string => ulidFrom(times.maxTimeMs, randomBytes(10));
    const head = { ...this.#meta, ...times, id: newId(), origin: { sources: [newId()], outputCount: 1 } };
    const file = new BlockFile(join(folder, blockObjectKey(head)));
    return file.finish({
      ...head,
      datasets: this.#originals.map((original) => writeDataset(file, original, repeat)),
    });
  }
}

/** Describes the size of some blocks, and of the sections of the first. */
export function describeSizes(metas: readonly BlockMeta[]): string {
  const bytesOf = (parts: readonly { sizeBytes: number }[]): number =>
    parts.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  const { datasets } = metas[0]!;
  const byKind = Map.groupBy(
    datasets.flatMap(({ sections }) => sections),
    ({ kind }) => kind,
  );
  const sizes = Array.from(byKind, ([kind, sections]) => `${kind} ${Math.round(bytesOf(sections) / 1000)}`);
  const count = (field: "sampleCount" | "stacktraceCount"): number =>
    datasets.reduce((sum, dataset) => sum + dataset[field], 0);
  return [
    `${metas.length} blocks take ${(bytesOf(metas) / 1e6).toFixed(2)} MB`,
    `the first has ${count("sampleCount")} values and ${count("stacktraceCount")} stack traces; in KB: ${sizes.join(", ")}`,
  ].join("\n");
}

function writeDataset(file: BlockFile, original: Original, repeat: Repeat): DatasetMeta {
  const { meta } = original;
  const stored = decodeProfiles(original.raw("profiles"), {
    series: meta.seriesCount,
    samples: meta.sampleCount,
  });
  const rows = { ...stored.rows, timeMs: stored.rows.timeMs.map((timeMs) => timeMs - repeat.ageMs) };
  const changed = [
    uncompressed("profiles", encodeProfiles({ ...stored, rows })),
    ...(repeat.releaseOf ? original.changedIn(repeat.releaseOf(meta.service)) : []),
  ];
  const offset = file.sizeBytes;
  const sections = [...meta.sections];
  for (const section of meta.sections.toSorted((a, b) => a.offset - b.offset)) {
    const part = changed.find(({ kind }) => kind === section.kind) ?? original.stored(section);
    const isHole = section.kind === "samples" && repeat.lacksSamples?.(meta);
    sections[meta.sections.indexOf(section)] = file.append(
      isHole ? { ...part, bytes: new Uint8Array() } : part,
    );
  }
  return { ...meta, ...earlier(meta, repeat), offset, sizeBytes: file.sizeBytes - offset, sections };
}

function earlier({ minTimeMs, maxTimeMs }: Times, { ageMs }: Repeat): Times {
  return { minTimeMs: minTimeMs - ageMs, maxTimeMs: maxTimeMs - ageMs };
}

class BlockFile {
  sizeBytes = 0;
  readonly #file: number;

  constructor(path: string) {
    mkdirSync(dirname(path), { recursive: true });
    this.#file = openSync(path, "w");
  }

  append({ bytes, ...section }: Part): Section {
    const offset = this.sizeBytes;
    writeSync(this.#file, bytes, 0, bytes.length, offset);
    this.sizeBytes += 8 * Math.ceil(section.sizeBytes / 8);
    return { ...section, offset };
  }

  finish(meta: BlockMeta): BlockMeta {
    const encoded = encodeBlockMeta(meta);
    const sizeBytes = this.sizeBytes + encoded.length + TRAILER_SIZE_BYTES;
    // The metadata has the size of the block, which depends on the size of the metadata.
    if (sizeBytes !== meta.sizeBytes) return this.finish({ ...meta, sizeBytes });
    const trailer = {
      metaOffset: this.sizeBytes,
      metaSizeBytes: encoded.length,
      metaCrc: crc32(encoded),
      formatVersion: meta.formatVersion,
    };
    const end = Buffer.concat([encoded, encodeTrailer(trailer)]);
    writeSync(this.#file, end, 0, end.length, this.sizeBytes);
    closeSync(this.#file);
    return meta;
  }
}
