import { create, type DescMessage, fromJsonString, toBinary } from "@bufbuild/protobuf";
import { InvalidArgumentError } from "@hearth/errors";
import { AdHocProfileService, AdHocProfilesUploadRequestSchema } from "@hearth/proto/adhocprofiles/v1";
import { transferring, workerTask } from "@hearth/worker-pool";

import { encodeMessage, type MessageFormat } from "../merge/message-format.ts";
import { drawFiles, type DrawTask } from "./draw-files.ts";
import { storableBytes } from "./read-file.ts";

export interface AnswerTask extends DrawTask {
  /** An upload has the same response as `get`. */
  readonly method: "get" | "diff";
  /** The fields of the response that describe the file. */
  readonly file?: { readonly id: string; readonly name: string; readonly uploadedAt: bigint };
  readonly format: MessageFormat;
}

/** Also encodes the response, which would block the main thread if the drawing is large. */
export const draw = workerTask((task: AnswerTask) => {
  const schema: DescMessage = AdHocProfileService.method[task.method].output;
  const bytes = encodeMessage(schema, create(schema, { ...task.file, ...drawFiles(task) }), task.format);
  return transferring(bytes, [bytes.buffer]);
});

export const decodeUpload = workerTask((base64: string) => storableBytes(Buffer.from(base64, "base64")));

/** Converts a large JSON request to protobuf. Only uploads have a reason to be large. */
export const uploadToBinary = workerTask((json: Uint8Array) => {
  const schema = AdHocProfilesUploadRequestSchema;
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
