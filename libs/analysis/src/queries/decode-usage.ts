import { fromBinary } from "@bufbuild/protobuf";
import { bytesTag, WireReader } from "@hearth/columns/protobuf";
import { GroupUsageSchema, type UsageReport, UsageReportSchema } from "@hearth/proto/hearth/query/v1";

import type { LabeledUsage, LabelTally, Recording, TimeGrid } from "../usage/index.ts";

/** Encoded `UsageReport` messages (totals of profiles over time), and their shared time steps. */
export interface UsageReports {
  readonly reports: readonly Uint8Array[];
  readonly grid: TimeGrid;
  /**
   * If set, a gauge's snapshots were weighted by the time that they cover, in this unit. See
   * docs/concepts/charts.md#gauges.
   */
  readonly gaugeUnitMs?: number | undefined;
}

export function decodeUsage({ reports }: Pick<UsageReports, "reports">): {
  groups: LabeledUsage[];
  tallies: LabelTally[];
  /** The number of sample values in the profiles, which tells what reading them would cost. */
  valueCount: number;
} {
  const decoded = reports.map(decodeReport);
  return {
    groups: decoded.flatMap(({ groups }) => groups),
    tallies: decoded.flatMap(({ tallies }) => tallies),
    valueCount: decoded.reduce((sum, { valueCount }) => sum + valueCount, 0),
  };
}

export function decodeRecordings(report: Uint8Array): Recording[] {
  return fromBinary(UsageReportSchema, report).recordings;
}

const GROUPS = bytesTag(UsageReportSchema.field.groups.number);
const SUMS = bytesTag(GroupUsageSchema.field.sums.number);
const COUNTS = bytesTag(GroupUsageSchema.field.counts.number);

/** The instances of a fleet have a million steps, which generated code would read too slowly. */
function decodeReport(bytes: Uint8Array): UsageReport {
  const { rest, contents } = takeFields(bytes, [GROUPS]);
  const groups = contents[0]!.map((group) => {
    const own = takeFields(group, [SUMS, COUNTS]);
    const [sums, counts] = own.contents.map(([packed]) => (packed ? doublesOf(packed) : []));
    return { ...fromBinary(GroupUsageSchema, own.rest), sums: sums!, counts: counts! };
  });
  return { ...fromBinary(UsageReportSchema, rest), groups };
}

/** Returns the contents of the fields with each of the tags, and the message without them. */
function takeFields(
  bytes: Uint8Array,
  tags: readonly number[],
): { rest: Uint8Array; contents: Uint8Array[][] } {
  const reader = new WireReader(bytes, { subject: "usage report" });
  const [kept, contents] = [Array<Uint8Array>(), tags.map(() => Array<Uint8Array>())];
  let keptFrom = 0;
  while (reader.position < bytes.length) {
    const [start, tag] = [reader.position, reader.uint32()];
    if (!tags.includes(tag)) {
      reader.skip(tag, bytes.length);
      continue;
    }
    kept.push(bytes.subarray(keptFrom, start));
    keptFrom = reader.nestedEnd(bytes.length);
    contents[tags.indexOf(tag)]!.push(bytes.subarray(reader.position, keptFrom));
    reader.position = keptFrom;
  }
  return { rest: Buffer.concat([...kept, bytes.subarray(keptFrom)]), contents };
}

function doublesOf({ buffer, byteOffset, length }: Uint8Array): number[] {
  const view = new DataView(buffer, byteOffset, length);
  const values = Array<number>(length >> 3);
  for (let i = 0; i < values.length; i++) values[i] = view.getFloat64(8 * i, true);
  return values;
}
