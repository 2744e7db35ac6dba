import { describe, expect, it } from "@jest/globals";

import { signedHeaders, type Signer } from "./signature.ts";

const SIGNER: Signer = {
  version: "v4",
  credentials: {
    accessKeyId: "example",
    secretAccessKey: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY",
    sessionToken: undefined,
    expiresUnixMs: Infinity,
    identity: "",
  },
  region: "us-east-1",
  date: new Date("2013-05-24"),
};
const EMPTY_HASH = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

describe("minio's private signer reproduces the examples in the S3 API Reference", () => {
  it.each([
    {
      name: "listing a bucket",
      request: { method: "GET", path: "/?max-keys=2&prefix=J", bodyHash: EMPTY_HASH },
      headers: {},
      signed: "host;x-amz-content-sha256;x-amz-date",
      signature: "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7",
    },
    {
      name: "storing an object whose key needs escaping",
      request: {
        method: "PUT",
        path: "/test%24file.text",
        bodyHash: "44ce7dd67c959e0d3524ffac1771dfbba87d2b6b4b4e99e42034a8b803f8b072",
      },
      headers: { date: "Fri, 24 May 2013 00:00:00 GMT", "x-amz-storage-class": "REDUCED_REDUNDANCY" },
      signed: "date;host;x-amz-content-sha256;x-amz-date;x-amz-storage-class",
      signature: "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd",
    },
  ])("$name", ({ request, headers, signed, signature }) => {
    const host = "examplebucket.s3.amazonaws.com";
    const { authorization } = signedHeaders(
      { ...request, resource: "", headers: { host, ...headers } },
      SIGNER,
    );
    expect(authorization).toBe(
      "AWS4-HMAC-SHA256 Credential=example/20130524/us-east-1/s3/aws4_request, " +
        `SignedHeaders=${signed}, Signature=${signature}`,
    );
  });
});
