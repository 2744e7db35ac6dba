import { create, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { UsageReportSchema } from "@hearth/proto/hearth/query/v1";
import type { ResponseLimit } from "@hearth/runtime";

/** @throws {InvalidArgumentError} if the report exceeds `limit`. */
export function encodeUsage(
  report: MessageInitShape<typeof UsageReportSchema>,
  limit: ResponseLimit,
): Uint8Array {
  limit.checkValue(report, "binary");
  return toBinary(UsageReportSchema, create(UsageReportSchema, report));
}
