import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import {
  type SelectMergeStacktracesRequest,
  SelectMergeStacktracesRequestSchema as RequestSchema,
} from "@hearth/proto/querier/v1";

import type { QueryWarnings } from "../query-warnings.ts";

/**
 * The warnings about a request, such as its unknown fields, must also come with its result. They
 * are stored in an extra field of the request, whose number the public message will never reach.
 */
const WARNING_FIELD = 100_000;

export function encodeStoredRequest(
  request: SelectMergeStacktracesRequest,
  { header }: QueryWarnings,
): Uint8Array {
  const writer = new BinaryWriter().raw(toBinary(RequestSchema, request, { writeUnknownFields: false }));
  if (header !== undefined) writer.tag(WARNING_FIELD, WireType.LengthDelimited).string(header);
  return writer.finish();
}

/** Decodes a stored request, and adds the warnings that were stored with it to `warnings`. */
export function decodeStoredRequest(
  bytes: Uint8Array,
  warnings: QueryWarnings,
): SelectMergeStacktracesRequest {
  const request = fromBinary(RequestSchema, bytes);
  const stored = request.$unknown?.find(({ no }) => no === WARNING_FIELD);
  if (stored) warnings.add(new BinaryReader(stored.data).string());
  return request;
}
