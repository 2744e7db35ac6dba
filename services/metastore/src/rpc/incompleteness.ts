import { create } from "@bufbuild/protobuf";
import type { TimeSpan } from "@hearth/block";
import { type Incompleteness, IncompletenessSchema } from "@hearth/proto/hearth/metastore/v1";
import { type Completeness, describeGap, failsQuery } from "../recovery/completeness.ts";

export type GapSource = Pick<Completeness, "gap">;

/**
 * Says whether a read of the index may lack profiles. Call this in the same step as the read.
 *
 * @param range - the time that the caller asks about. By default, it is any time.
 */
export function incompletenessOf({ gap }: GapSource, range?: TimeSpan): Incompleteness | undefined {
  return gap && create(IncompletenessSchema, { message: describeGap(gap), isError: failsQuery(gap, range) });
}
