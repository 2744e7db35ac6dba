import { createHmac } from "node:crypto";
// minio's public API signs only the requests of its own client, so this path is private. No other
// file may import it, and signature.test.ts fails if an upgrade moves or changes the function.
import { signV4 } from "minio/dist/esm/signing.mjs";

import type { HeaderMap } from "../remote/http-request.ts";
import type { Credentials } from "./credentials.ts";

export interface UnsignedRequest {
  readonly method: string;
  /** The URL-encoded path and query string, exactly as they are sent to the server. */
  readonly path: string;
  /**
   * The URL-encoded path for version 2 signatures. It always starts with the bucket name, even with
   * virtual-hosted addressing.
   */
  readonly resource: string;
  readonly headers: HeaderMap;
  /** SHA-256 of the body, in hex. */
  readonly bodyHash: string;
}

export interface Signer {
  readonly version: "v2" | "v4";
  readonly credentials: Credentials;
  readonly region: string;
  readonly date: Date;
}

/** Signs a request and returns its headers with the authentication headers added. */
export function signedHeaders(request: UnsignedRequest, signer: Signer): HeaderMap {
  const { sessionToken } = signer.credentials;
  const headers = { ...request.headers, ...(sessionToken ? { "x-amz-security-token": sessionToken } : {}) };
  return (signer.version === "v4" ? withVersion4 : withVersion2)({ ...request, headers }, signer);
}

function withVersion4(request: UnsignedRequest, { credentials, region, date }: Signer): HeaderMap {
  const { method, path, bodyHash } = request;
  const headers: HeaderMap = {
    ...request.headers,
    "x-amz-date": date.toISOString().replaceAll(/[-:]|\.\d+/gu, ""),
    "x-amz-content-sha256": bodyHash,
  };
  // Don't sign the Range and If-None-Match headers. Caching proxies drop them, and dropping a
  // signed header invalidates the signature.
  const { range: _range, "if-none-match": _condition, ...covered } = headers;
  const { accessKeyId, secretAccessKey } = credentials;
  const authorization = signV4(
    { protocol: "", method, path, headers: covered },
    accessKeyId,
    secretAccessKey,
    region,
    date,
    bodyHash,
  );
  return { ...headers, authorization };
}

/**
 * Signs a request with signature version 2. See "Signing and authenticating REST requests
 * (signature version 2)" in the S3 API Reference.
 */
function withVersion2({ method, resource, headers }: UnsignedRequest, signer: Signer): HeaderMap {
  const date = signer.date.toUTCString();
  const amzNames = Object.keys(headers).filter((name) => name.startsWith("x-amz-"));
  const text = [
    method,
    headers["content-md5"] ?? "",
    headers["content-type"] ?? "",
    date,
    ...amzNames.sort().map((name) => `${name}:${headers[name]}`),
    resource,
  ].join("\n");
  const { accessKeyId, secretAccessKey } = signer.credentials;
  const signature = createHmac("sha1", secretAccessKey).update(text).digest("base64");
  return { ...headers, date, authorization: `AWS ${accessKeyId}:${signature}` };
}
