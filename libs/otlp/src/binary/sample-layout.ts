import { bytesTag, fixedTag, numberTag, type WireReader } from "@hearth/protobuf-wire";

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
 * If no sample has field 3 or 4, we look at field 2, which holds values in the earlier layout and
 * attribute indexes in the current layout:
 *
 * - If the sample has no timestamps, field 2 must hold values, because every sample needs either
 *   values or timestamps.
 * - If the sample has timestamps, field 2 may hold attribute indexes, provided that all its numbers
 *   are valid, nonzero indexes into the attribute table.
 *
 * We choose the current layout if it is consistent with every sample.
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

type Evidence = "current" | "earlier" | "may be current" | "hardly current";

function examineSample(
  reader: WireReader,
  end: number,
  { attributeCount, linkCount }: SampleTables,
): Evidence {
  let hasField2 = false;
  let hasTimestamps = false;
  let mayBeAttributes = true;
  let linkOrValue = -1;
  while (reader.position < end) {
    const tag = reader.uint32();
    if (tag === bytesTag(3)) return "earlier";
    if (tag === numberTag(4)) {
      reader.varint();
      // The field occurs more than once, so it must be an unpacked list.
      if (linkOrValue >= 0) return "current";
      linkOrValue = reader.high * 2 ** 32 + reader.low;
      continue;
    }
    if (tag === numberTag(3) || tag === bytesTag(4)) return "current";
    if (tag === bytesTag(2) || tag === numberTag(2)) {
      hasField2 = true;
      mayBeAttributes = areAttributes(reader, tag, end, attributeCount) && mayBeAttributes;
      continue;
    }
    hasTimestamps ||= tag === bytesTag(5) || tag === fixedTag(5);
    reader.skip(tag, end);
  }
  reader.closeAt(end);
  // A single number in field 4 is either a link (earlier layout) or an unpacked value (current
  // layout). It must be a value if it is too large for a link index, or if the sample has no other
  // values and no timestamps. Otherwise, we assume that it is a link.
  if (linkOrValue >= 0)
    return (!hasField2 && !hasTimestamps) || linkOrValue >= linkCount ? "current" : "earlier";
  if (!hasField2) return "may be current";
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
