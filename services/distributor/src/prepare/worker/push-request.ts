import { fromJson, type JsonValue, toBinary } from "@bufbuild/protobuf";
import { countJsonValues, jsonMemoryProblem } from "@hearth/formats";
import { PushRequestSchema } from "@hearth/proto/push/v1";
import { scaledLimit } from "@hearth/runtime";
import { invalidRequest } from "../../errors.ts";

/**
 * The maximum number of JSON values in a request. A size limit alone is not enough, because the
 * parser allocates an object for each value even if the value is only a few bytes long.
 */
const MAX_VALUES = 1_000_000;

/**
 * Converts a `PushRequest` from JSON to protobuf.
 *
 * @throws {RejectedError} if the request is invalid.
 */
export function pushRequestToBinary(json: Uint8Array): Uint8Array<ArrayBuffer> {
  checkMemory(json);
  try {
    const parsed = JSON.parse(new TextDecoder().decode(json)) as JsonValue;
    return toBinary(PushRequestSchema, fromJson(PushRequestSchema, parsed, { ignoreUnknownFields: true }));
  } catch (error) {
    throw invalidRequest(`parse JSON: ${error instanceof Error ? error.message : String(error)}`, undefined, {
      cause: error,
    });
  }
}

function checkMemory(json: Uint8Array): void {
  const limit = scaledLimit(MAX_VALUES);
  const problem =
    countJsonValues(json) > limit
      ? `JSON request has too many values: limit=${limit} (follows -memory-limit)`
      : jsonMemoryProblem(json);
  if (problem) throw invalidRequest(problem, "split it into several requests");
}
