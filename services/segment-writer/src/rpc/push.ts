import { create } from "@bufbuild/protobuf";
import { InvalidArgumentError, shorten } from "@hearth/errors";
import {
  PushResponseSchema,
  type PushRequest,
  type PushResponse,
} from "@hearth/proto/hearth/segmentwriter/v1";
import { releaseBytes } from "@hearth/runtime";

import type { SegmentWriter } from "../segment-writer.ts";
import type { Push } from "../segment/open-segment.ts";

/**
 * Matches a valid tenant ID. The public API already validates the ID, but we check it again here
 * because it is written into the segment's metadata.
 */
const TENANT_PATTERN = /^[A-Za-z0-9!_.*'()-]{1,150}$/;

/**
 * Handles `SegmentWriterService/Push`. The call waits until the segment that contains the push has
 * either been stored or failed to be stored.
 */
export async function push(
  writer: SegmentWriter,
  request: PushRequest,
  signal: AbortSignal,
): Promise<PushResponse> {
  const failures = await writer.push(pushFromWire(request), signal);
  for (const { columns } of request.batches) releaseBytes(columns);
  return create(PushResponseSchema, { failures: [...failures] });
}

/**
 * Validates a protobuf request and converts it to a {@link Push}.
 *
 * @throws {InvalidArgumentError} if a field is invalid.
 */
function pushFromWire({ tenant, shard, batches }: PushRequest): Push {
  if (!TENANT_PATTERN.test(tenant) || tenant === "." || tenant === "..") {
    throw new InvalidArgumentError(`invalid tenant in push: tenant=${JSON.stringify(shorten(tenant))}`);
  }
  if (shard < 1) throw new InvalidArgumentError(`invalid shard in push: shard=${shard}; shards start at 1`);
  if (batches.length === 0) throw new InvalidArgumentError("push contains no batches");
  return { tenant, shard, batches };
}
