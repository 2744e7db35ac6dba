/** Turns the labels and symbols of a dataset of release 0 into those of a later release. */
import { crc32 } from "node:zlib";

import {
  type DatasetMeta,
  decodeSubsamples,
  decodeNames,
  decodeSeriesSection,
  decodeSymbols,
  hasSection,
  type Section,
  type SectionKind,
} from "@hearth/block";
import { heap } from "@hearth/columns";
import { fingerprint, labelsOf } from "@hearth/labels";
import { stringAt, type StringColumn, type Symbols } from "@hearth/symbols";

import { encodeSymbolSections } from "../../../libs/block/src/arrange-symbols.ts";
import {
  compressSection,
  openSection,
  SectionReader,
  SectionWriter,
} from "../../../libs/block/src/codec/section-codec.ts";
import { encodeSubsamples } from "../../../libs/block/src/subsamples/subsamples-section.ts";
import { sectionOf } from "../../../libs/block/src/dataset-reader.ts";
import { encodeSeriesSection } from "../../../libs/block/src/sections/series-section.ts";
import { buildIdOf, changesOf, podInRelease } from "./aging-service.ts";

/** A section as it is stored, but without a place. */
export interface Part extends Omit<Section, "offset"> {
  readonly bytes: Uint8Array;
}

/** A dataset of release 0, in the bytes of its block. */
export class Original {
  readonly meta: DatasetMeta;
  readonly #block: Uint8Array;
  #latest: { readonly release: number; readonly parts: readonly Part[] } | undefined;

  constructor(meta: DatasetMeta, block: Uint8Array) {
    this.meta = meta;
    this.#block = block;
  }

  stored(section: Section): Part {
    return { ...section, bytes: this.#block.subarray(section.offset, section.offset + section.sizeBytes) };
  }

  raw(kind: SectionKind, sections = this.meta.sections): Uint8Array {
    const section = sectionOf({ ...this.meta, sections }, kind, "original");
    return openSection(section, this.stored(section).bytes, "original");
  }

  /** Returns the sections that differ in a release. */
  changedIn(release: number): readonly Part[] {
    if (this.#latest?.release === release) return this.#latest.parts;
    const parts = [
      compressed("series", relabel(this.raw("series"), release)),
      ...this.#symbols(this.meta.sections, release),
      ...(["minutes", "instances", "endpoints"] as const)
        .filter((kind) => hasSection(this.meta, kind))
        .map((kind) => this.#sums(kind, release)),
      ...(hasSection(this.meta, "subsamples") ? this.#subsamples(release) : []),
    ];
    this.#latest = { release, parts };
    return parts;
  }

  #symbols(sections: readonly Section[], release: number): Part[] {
    const symbols = decodeSymbols(this.raw("symbols", sections), decodeNames(this.raw("names", sections)));
    return Array.from(encodeSymbolSections(rebuild(symbols, release), heap), ({ kind, raw }) =>
      compressed(kind, raw),
    );
  }

  /** The section starts with its series. Its times are relative, so the rest stays as it is. */
  #sums(kind: SectionKind, release: number): Part {
    const raw = this.raw(kind);
    const reader = new SectionReader(raw, kind);
    const before = reader.bytes(reader.uint());
    const after = relabel(before, release);
    const writer = new SectionWriter();
    writer.uint(after.length);
    writer.bytes(after);
    writer.bytes(raw.subarray(before.byteOffset - raw.byteOffset + before.length));
    return compressed(kind, writer.written());
  }

  #subsamples(release: number): Part[] {
    const content = new SectionWriter();
    const append = ({ bytes, ...section }: Part): Section => {
      content.bytes(bytes);
      return { ...section, offset: content.length - bytes.length };
    };
    // Parts that were shared stay shared, and the dataset's own symbols are not listed.
    const moved = new Map<number, Section[]>([[sectionOf(this.meta, "names", "original").offset, []]]);
    const move = ({ offset }: Section, parts: () => Part[]): Section[] => {
      if (!moved.has(offset)) moved.set(offset, parts().map(append));
      return moved.get(offset)!;
    };
    const subsamples = decodeSubsamples(this.raw("subsamples"), this.meta, "original").map((subsample) => ({
      ...subsample,
      symbols: move(subsample.symbols[0]!, () => this.#symbols(subsample.symbols, release)),
      types: subsample.types.map((type) => ({
        ...type,
        retained: move(type.retained, () => [this.stored(type.retained)])[0]!,
      })),
    }));
    return [
      compressed("subsamples", encodeSubsamples(subsamples)),
      uncompressed("retained", content.written()),
    ];
  }
}

export function uncompressed(kind: SectionKind, bytes: Uint8Array): Part {
  return {
    kind,
    bytes,
    sizeBytes: bytes.length,
    rawSizeBytes: bytes.length,
    crc: crc32(bytes),
    codec: "none",
  };
}

export function stringColumnOf(texts: readonly string[]): StringColumn {
  let end = 0;
  const offsets = Uint32Array.from(["", ...texts], (text) => (end += Buffer.byteLength(text)));
  return { bytes: new TextEncoder().encode(texts.join("")), offsets };
}

export function textsOf(strings: StringColumn): string[] {
  return Array.from({ length: strings.offsets.length - 1 }, (_, i) => stringAt(strings, i));
}

function compressed(kind: SectionKind, raw: Uint8Array): Part {
  const { bytes, codec } = compressSection(raw, "normal");
  return { ...uncompressed(kind, bytes), rawSizeBytes: raw.length, codec };
}

function relabel(seriesSection: Uint8Array, release: number): Uint8Array {
  const index = decodeSeriesSection(seriesSection);
  const series = Array.from({ length: index.count }, (_, i) => {
    const labels = labelsOf(index, i).map(({ name, value }) => {
      if (name === "version") return { name, value: `1.${release}` };
      return { name, value: name === "pod" ? podInRelease(value, release) : value };
    });
    return { labels, fingerprint: fingerprint(labels) };
  });
  return encodeSeriesSection(series);
}

/** Gives the program a new build ID, moves its lines and renames its functions. */
function rebuild(symbols: Symbols, release: number): Symbols {
  const { functions, lines, mappings } = symbols;
  const texts = textsOf(symbols.strings);
  texts[mappings.buildId[1]!] = buildIdOf(release);
  const moves = new Int32Array(functions.name.length);
  for (let i = 1; i < moves.length; i++) {
    const name = functions.name[i]!;
    const { suffix, movedLines } = changesOf(Number(/(\d+)\)/u.exec(texts[name]!)![1]), release);
    texts[name] += suffix;
    moves[i] = movedLines;
  }
  return {
    ...symbols,
    strings: stringColumnOf(texts),
    functions: { ...functions, startLine: functions.startLine.map((line, i) => line + moves[i]!) },
    lines: { ...lines, line: lines.line.map((line, i) => line + moves[lines.functionIndex[i]!]!) },
  };
}
