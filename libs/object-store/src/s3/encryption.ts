import { hash } from "node:crypto";
import type { S3Settings } from "@hearth/config";
import { assertNever } from "@hearth/errors";

import type { HeaderMap } from "../remote/http-request.ts";

export interface EncryptionHeaders {
  readonly put: HeaderMap;
  readonly get: HeaderMap;
}

const SSE = "x-amz-server-side-encryption";

/** Returns the headers for server-side encryption. Reads need them only for SSE-C. */
export function encryptionHeaders(settings: S3Settings): EncryptionHeaders {
  switch (settings.s3SseType) {
    case "":
      return { put: {}, get: {} };
    case "SSE-S3":
      return { put: { [SSE]: "AES256" }, get: {} };
    case "SSE-KMS": {
      const { s3SseKmsKeyId: keyId, s3SseKmsEncryptionContext: context } = settings;
      const put = {
        [SSE]: "aws:kms",
        ...(keyId === "" ? {} : { [`${SSE}-aws-kms-key-id`]: keyId }),
        ...(context === "" ? {} : { [`${SSE}-context`]: Buffer.from(context).toString("base64") }),
      };
      return { put, get: {} };
    }
    case "SSE-C": {
      const key = Buffer.from(settings.s3SseCustomerKey, "base64");
      const headers = {
        [`${SSE}-customer-algorithm`]: "AES256",
        [`${SSE}-customer-key`]: key.toString("base64"),
        [`${SSE}-customer-key-md5`]: hash("md5", key, "base64"),
      };
      return { put: headers, get: headers };
    }
    default:
      return assertNever(settings.s3SseType);
  }
}
