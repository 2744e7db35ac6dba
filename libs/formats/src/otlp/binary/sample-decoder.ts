import { bytesTag, fixedTag, numberTag, type WireReader } from "@hearth/columns/protobuf";
import type { SamplesBuilder } from "../export/samples-builder.ts";

const TIMESTAMP_BYTES = 8;

/** Decodes the `Sample` message that ends at byte offset `end`, using the given field layout. */
export function readSample(
  reader: WireReader,
  end: number,
  layout: SampleLayout,
  samples: SamplesBuilder,
): void {
  const linkTag = numberTag(layout.link);
  while (reader.position < end) {
    const tag = reader.uint32();
    if (tag === numberTag(1)) samples.stack = reader.uint32();
    else if (tag === linkTag) samples.link = reader.uint32();
    else if (tag === bytesTag(5)) samples.timestampCount += countTimestamps(reader, end);
    else readList(reader, tag, layout, end, samples);
  }
  reader.closeAt(end);
  samples.end();
}

function countTimestamps(reader: WireReader, limit: number): number {
  const end = reader.nestedEnd(limit);
  const count = (end - reader.position) / TIMESTAMP_BYTES;
  if (!Number.isInteger(count)) throw reader.malformed("a timestamp is truncated");
  reader.position = end;
  return count;
}

function readList(
  reader: WireReader,
  tag: number,
  layout: SampleLayout,
  limit: number,
  samples: SamplesBuilder,
): void {
  switch (tag) {
    case bytesTag(layout.values): {
      const end = reader.nestedEnd(limit);
      while (reader.position < end) samples.addValue(reader.exactInt64());
      return reader.closeAt(end);
    }
    case numberTag(layout.values):
      return samples.addValue(reader.exactInt64());
    case bytesTag(layout.attributes): {
      const end = reader.nestedEnd(limit);
      while (reader.position < end) readAttribute(reader, samples);
      return reader.closeAt(end);
    }
    case numberTag(layout.attributes):
      return readAttribute(reader, samples);
    case fixedTag(5):
      samples.timestampCount++;
      return reader.skip(tag, limit);
    default:
      return reader.skip(tag, limit);
  }
}

function readAttribute(reader: WireReader, samples: SamplesBuilder): void {
  reader.countListed();
  samples.addAttribute(reader.uint32());
}

/**
 * The field numbers of a `Sample` message. OTLP 1.10 renumbered these fields without changing the
 * package name, so we have to detect the layout from the encoded bytes:
 *
 * | Version    | 1     | 2          | 3          | 4      | 5          |
 * | 1.8, 1.9   | stack | values     | attributes | link   | timestamps |
 * | since 1.10 | stack | attributes | link       | values | timestamps |
 */
export interface SampleLayout {
  readonly values: number;
  readonly attributes: number;
  readonly link: number;
}

/** The field numbers in OTLP 1.8 and 1.9. */
const EARLIER_LAYOUT: SampleLayout = { values: 2, attributes: 3, link: 4 };
/** The field numbers in OTLP 1.10 and later. */
const CURRENT_LAYOUT: SampleLayout = { values: 4, attributes: 2, link: 3 };

/** Positions of the `Sample` messages in the input. */
export interface SampleRanges {
  readonly start: Uint32Array;
  readonly end: Uint32Array;
}

/**
 * Detects which field layout an export uses by examining its samples. Fields 3 and 4 have different
 * wire types in the two layouts, so the first sample nearly always settles the question.
 *
 * The wire types do not help with async-profiler. It writes a single-element list unpacked, which
 * looks the same as a link index. In that case, we check whether the number can be a link index.
 *
 * If the layout is still unknown, we look at field 2, which holds values in the earlier layout and
 * attribute indexes in the current layout:
 *
 * - If the sample has no timestamps, field 2 must hold values, because every sample needs either
 *   values or timestamps.
 * - If the sample has timestamps, field 2 may hold attribute indexes, provided that all its numbers
 *   are valid, nonzero indexes into the attribute table.
 *
 * If no sample is conclusive, we choose the current layout if it is consistent with every sample.
 */
export function detectSampleLayout(
  reader: WireReader,
  { start, end }: SampleRanges,
  tables: SampleTables,
): SampleLayout {
  let mayBeCurrent = true;
  for (let i = 0; i < start.length; i++) {
    reader.position = start[i]!;
    const evidence = examineSample(reader, end[i]!, tables);
    if (evidence === "current") return CURRENT_LAYOUT;
    if (evidence === "earlier") return EARLIER_LAYOUT;
    mayBeCurrent &&= evidence === "may be current";
  }
  return mayBeCurrent ? CURRENT_LAYOUT : EARLIER_LAYOUT;
}

/** Sizes of the tables that samples refer to. */
export interface SampleTables {
  readonly attributeCount: number;
  readonly linkCount: number;
}

/**
 * One sample's evidence for a layout. "current" and "earlier" decide at once. "hardly current"
 * makes us choose the earlier layout, unless a later sample decides.
 */
type Evidence = "current" | "earlier" | "may be current" | "hardly current";

/** The fields of a sample whose wire types fit both layouts. */
interface AmbiguousSample {
  field2: "absent" | "packed" | "unpacked";
  /** Whether all numbers in field 2 are valid attribute indexes. */
  mayBeAttributes: boolean;
  field3: number | undefined;
  field4: number | undefined;
  hasTimestamps: boolean;
}

function examineSample(reader: WireReader, end: number, tables: SampleTables): Evidence {
  const sample: AmbiguousSample = {
    field2: "absent",
    mayBeAttributes: true,
    field3: undefined,
    field4: undefined,
    hasTimestamps: false,
  };
  while (reader.position < end) {
    const tag = reader.uint32();
    if (tag === bytesTag(3)) return "earlier";
    if (tag === bytesTag(4)) return "current";
    if (tag === numberTag(3)) {
      // A field that occurs more than once must be an unpacked list.
      if (sample.field3 !== undefined) return "earlier";
      sample.field3 = reader.uint32();
    } else if (tag === numberTag(4)) {
      if (sample.field4 !== undefined) return "current";
      sample.field4 = reader.uint32();
    } else if (tag === bytesTag(2) || tag === numberTag(2)) {
      sample.field2 = tag === bytesTag(2) ? "packed" : "unpacked";
      if (!areAttributes(reader, tag, end, tables.attributeCount)) sample.mayBeAttributes = false;
    } else {
      sample.hasTimestamps ||= tag === bytesTag(5) || tag === fixedTag(5);
      reader.skip(tag, end);
    }
  }
  reader.closeAt(end);
  return weigh(sample, tables);
}

function weigh(sample: AmbiguousSample, { linkCount }: SampleTables): Evidence {
  const { field2, field3, field4, hasTimestamps, mayBeAttributes } = sample;
  if (field4 !== undefined) {
    // Field 4 holds a value (current layout) if it is too large to be a link index, or if the
    // sample would otherwise have neither values nor timestamps.
    if (field4 >= linkCount || (field2 === "absent" && !hasTimestamps)) return "current";
    // In the current layout, a sender that packs field 2 would also pack field 4. An unpacked field
    // 4 next to a packed field 2 is therefore probably a link index.
    return field2 !== "packed" && mayBeAttributes && !hasTimestamps ? "may be current" : "hardly current";
  }
  if (field3 !== undefined) {
    // Field 3 holds an attribute index (earlier layout) if the export has no links, or if field 2
    // must hold the values because the sample has no timestamps.
    const isAttribute = (field3 > 0 && linkCount === 0) || (field2 !== "absent" && !hasTimestamps);
    return isAttribute ? "earlier" : "current";
  }
  if (field2 === "absent") return "may be current";
  return hasTimestamps && mayBeAttributes ? "may be current" : "hardly current";
}

function areAttributes(reader: WireReader, tag: number, limit: number, attributeCount: number): boolean {
  const isAttribute = (index: number): boolean => index > 0 && index < attributeCount;
  if (tag === numberTag(2)) return isAttribute(reader.uint32());
  const end = reader.nestedEnd(limit);
  let all = true;
  while (reader.position < end) all = isAttribute(reader.uint32()) && all;
  reader.closeAt(end);
  return all;
}
