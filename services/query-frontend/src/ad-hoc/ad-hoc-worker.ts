import { fromJsonString, toBinary } from "@bufbuild/protobuf";
import { InvalidArgumentError } from "@hearth/errors";
import { AdHocProfilesUploadRequestSchema } from "@hearth/proto/adhocprofiles/v1";
import { workerTask } from "@hearth/worker-pool";

import { drawFiles } from "./draw-files.ts";
import { storableBytes } from "./read-file.ts";

export const draw = workerTask(drawFiles);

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
