import { create, type DescMessage, fromJsonString, toBinary } from "@bufbuild/protobuf";
import { InvalidArgumentError } from "@hearth/errors";
import { jsonMemoryProblem } from "@hearth/formats";
import { encodeMessage } from "@hearth/formats/output/message";
import { AdHocProfileService, AdHocProfilesUploadRequestSchema } from "@hearth/proto/adhocprofiles/v1";
import { ResponseLimit, type Encoding } from "@hearth/runtime";
import { reportProgress, transferring, workerTask } from "@hearth/worker-pool";

import { drawFiles, type DrawTask } from "./draw-files.ts";
import { storableBytes } from "./read-file.ts";

/** Files are stored compressed, and this is how much larger we expect their contents to be. */
const EXPANSION = 20;

export interface ResponseTask extends DrawTask {
  /** The method whose response to build. Uploads use `get`, which has the same response type. */
  readonly method: "get" | "diff";
  /** The fields of the response that describe the file. */
  readonly file?: { readonly id: string; readonly name: string; readonly uploadedAt: bigint };
  readonly format: Encoding;
  readonly maxResponseBytes: number;
}

/**
 * Builds the flame graph of one uploaded file, or the diff of two, and encodes the response.
 * Encoding a large flame graph on the main thread would block other requests.
 */
export const draw = workerTask((task: ResponseTask) => {
  reportProgress(EXPANSION * (task.left.bytes.length + (task.right?.bytes.length ?? 0)));
  const schema: DescMessage = AdHocProfileService.method[task.method].output;
  const limit = new ResponseLimit(task.maxResponseBytes);
  const bytes = encodeMessage(
    schema,
    create(schema, { ...task.file, ...drawFiles(task, limit) }),
    task.format,
    limit,
  );
  return transferring(bytes, [bytes.buffer]);
});

export const decodeUpload = workerTask((base64: string) => storableBytes(Buffer.from(base64, "base64")));

/**
 * Converts a large JSON request to protobuf. We assume that the request is an upload, because no
 * other request of this service needs to be large.
 */
export const uploadToBinary = workerTask((json: Uint8Array) => {
  const schema = AdHocProfilesUploadRequestSchema;
  const problem = jsonMemoryProblem(json);
  if (problem) throw new InvalidArgumentError(`${problem}; send only "name" and "profile"`);
  try {
    return toBinary(
      schema,
      fromJsonString(schema, new TextDecoder().decode(json), { ignoreUnknownFields: true }),
    );
  } catch (cause) {
    throw new InvalidArgumentError('malformed upload: expected JSON with the strings "name" and "profile"', {
      cause,
    });
  }
});
