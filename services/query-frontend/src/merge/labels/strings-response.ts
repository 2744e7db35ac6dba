import { create } from "@bufbuild/protobuf";
import { type EncodedResponse, encodeMessage } from "@hearth/formats/output/message";
import { isClassicLabelName, sortByBytes } from "@hearth/labels";
import { LabelValuesResponseSchema } from "@hearth/proto/types/v1";
import type { ResponseLimit, Encoding } from "@hearth/runtime";

interface StringsInput {
  readonly strings: readonly string[];
  readonly format: Encoding;
  /**
   * Whether to drop strings that are not classic Prometheus label names. This option exists for
   * clients that do not accept UTF-8 names, and must be set only when the strings are label names.
   */
  readonly onlyClassicNames: boolean;
}

/**
 * Deduplicates and sorts `strings`, and encodes them as a `types.v1.LabelValuesResponse`. The
 * result is also a valid `LabelNamesResponse`, because the two messages have the same fields.
 */
export function encodeStringsResponse(
  { strings, onlyClassicNames, format }: StringsInput,
  limit: ResponseLimit,
): EncodedResponse {
  const visible = onlyClassicNames ? strings.filter(isClassicLabelName) : strings;
  const response = create(LabelValuesResponseSchema, { names: sortByBytes([...new Set(visible)]) });
  return { bytes: encodeMessage(LabelValuesResponseSchema, response, format, limit), isClamped: false };
}
