import { create, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import type { LabeledUsage } from "@hearth/analysis/usage";
import { WireWriter } from "@hearth/columns/protobuf";
import { GroupUsageSchema, UsageReportSchema } from "@hearth/proto/hearth/query/v1";
import type { ResponseLimit } from "@hearth/runtime";

export type Report = Omit<MessageInitShape<typeof UsageReportSchema>, "groups" | "$typeName"> & {
  readonly groups?: readonly LabeledUsage[];
};

const FIELD = GroupUsageSchema.field;
const NUMBERS = ["total", "profileCount", "firstMs", "lastMs", "intervalMs", "endMs", "wholeCount"] as const;

/**
 * Encodes a `UsageReport`. We write the groups ourselves, because the instances of a fleet have a
 * million steps, and generated code allocates memory for each.
 *
 * @throws {InvalidArgumentError} if the report exceeds `limit`.
 */
export function encodeUsage({ groups = [], ...rest }: Report, limit: ResponseLimit): Uint8Array {
  limit.checkValue(rest, "binary");
  // The steps are nearly all of a large report. Reserving room for them saves copying it as it grows.
  const stepBytes = groups.reduce((sum, { sums }) => sum + 16 * sums.length, 0);
  limit.check(stepBytes);
  const writer = new WireWriter(1024 + Math.ceil(1.125 * stepBytes), limit.check);
  for (const group of groups) {
    const start = writer.begin(UsageReportSchema.field.groups.number);
    for (const [name, value] of Object.entries(group.labels)) {
      const entry = writer.begin(FIELD.labels.number);
      writer.string(1, name);
      writer.string(2, value);
      writer.end(entry);
    }
    for (const name of NUMBERS) writer.double(FIELD[name].number, group[name]);
    writer.doubles(FIELD.sums.number, group.sums);
    writer.doubles(FIELD.counts.number, group.counts);
    writer.end(start);
  }
  const parts = [writer.finish(), toBinary(UsageReportSchema, create(UsageReportSchema, rest))] as const;
  const bytes = new Uint8Array(parts[0].length + parts[1].length);
  bytes.set(parts[0]);
  bytes.set(parts[1], parts[0].length);
  return bytes;
}
