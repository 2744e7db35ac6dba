import { create, toBinary, toJsonString } from "@bufbuild/protobuf";
import { createClient, type Transport } from "@connectrpc/connect";
import {
  createConnectTransport,
  createGrpcTransport,
  createGrpcWebTransport,
} from "@connectrpc/connect-node";
import { describe, expect, it } from "@jest/globals";

import { InvalidArgumentError } from "@hearth/errors";
import { type Profile, ProfileSchema } from "@hearth/proto/google/v1";
import { QuerierService } from "@hearth/proto/querier/v1";
import { responseFormKey, encodedMessage, implement } from "@hearth/rpc";

import { startServer } from "../../test/support/start-server.ts";

const profile = create(ProfileSchema, { stringTable: ["", "größe"], comment: [1n], period: 2n ** 62n });
const long = create(ProfileSchema, { stringTable: ["x".repeat(2000)] });

/**
 * A test service that encodes its response in whichever form the server asks for. The response's
 * `dropFrames` field tells the test which form was used: 0 for a message object, 1 for binary and 2
 * for JSON.
 */
const services = [
  implement(QuerierService, {
    selectMergeProfile({ labelSelector }, { values }) {
      const form = values.get(responseFormKey);
      const merged: Profile = {
        ...(labelSelector === "long" ? long : profile),
        dropFrames: BigInt(["message", "binary", "json"].indexOf(form.type)),
      };
      if (form.type === "message") return merged;
      if (form.type === "binary") return encodedMessage(ProfileSchema, toBinary(ProfileSchema, merged));
      form.write(Buffer.from(toJsonString(ProfileSchema, merged)));
      if (labelSelector === "bad") throw new InvalidArgumentError("bad");
      return {};
    },
  }),
];

const BINARY = 1n;
const JSON_TEXT = 2n;

interface Protocol {
  readonly name: string;
  readonly make: (baseUrl: string) => Transport;
  readonly form: bigint;
}

const http1 = { httpVersion: "1.1" } as const;
const useBinaryFormat = false;
const protocols: readonly Protocol[] = [
  { name: "Connect", make: (baseUrl) => createConnectTransport({ baseUrl, ...http1 }), form: BINARY },
  {
    name: "Connect in JSON",
    make: (baseUrl) => createConnectTransport({ baseUrl, ...http1, useBinaryFormat }),
    form: JSON_TEXT,
  },
  {
    name: "Connect by GET",
    make: (baseUrl) => createConnectTransport({ baseUrl, ...http1, useHttpGet: true }),
    form: BINARY,
  },
  {
    name: "Connect by GET in JSON",
    make: (baseUrl) => createConnectTransport({ baseUrl, ...http1, useHttpGet: true, useBinaryFormat }),
    form: JSON_TEXT,
  },
  { name: "gRPC", make: (baseUrl) => createGrpcTransport({ baseUrl }), form: BINARY },
  {
    name: "gRPC in JSON",
    make: (baseUrl) => createGrpcTransport({ baseUrl, useBinaryFormat }),
    form: JSON_TEXT,
  },
  { name: "gRPC-Web", make: (baseUrl) => createGrpcWebTransport({ baseUrl, ...http1 }), form: BINARY },
  {
    name: "gRPC-Web in JSON",
    make: (baseUrl) => createGrpcWebTransport({ baseUrl, ...http1, useBinaryFormat }),
    form: JSON_TEXT,
  },
];

const headers = { "x-scope-orgid": "acme" };

describe("a response encoded by its implementation", () => {
  it.each(protocols)("arrives unchanged over $name", async ({ make, form }) => {
    await using server = await startServer({ services });
    const client = createClient(QuerierService, make(server.baseUrl));
    expect(await client.selectMergeProfile({}, { headers })).toEqual({ ...profile, dropFrames: form });
  });

  it.each([
    { name: "compressed if the client accepts gzip", accepted: "gzip", encoding: "gzip" },
    { name: "uncompressed otherwise", accepted: "identity", encoding: null },
  ])("is $name", async ({ accepted, encoding }) => {
    await using server = await startServer({ services });
    const response = await postJson(
      server.baseUrl,
      { labelSelector: "long" },
      { "accept-encoding": accepted },
    );
    expect(response.headers.get("content-encoding")).toBe(encoding);
    expect(response.headers.get("content-type")).toBe("application/json");
    expect(await response.json()).toEqual({ stringTable: ["x".repeat(2000)], dropFrames: String(JSON_TEXT) });
  });

  it.each(protocols.filter(({ form }) => form === JSON_TEXT))(
    "is not sent over $name if the call fails afterwards",
    async ({ make }) => {
      await using server = await startServer({ services });
      const client = createClient(QuerierService, make(server.baseUrl));
      await expect(client.selectMergeProfile({ labelSelector: "bad" }, { headers })).rejects.toThrow(
        "[invalid_argument] bad",
      );
    },
  );
});

async function postJson(
  baseUrl: string,
  request: object,
  extra: Readonly<Record<string, string>>,
): Promise<Response> {
  return fetch(`${baseUrl}/querier.v1.QuerierService/SelectMergeProfile`, {
    method: "POST",
    headers: { ...headers, ...extra, "content-type": "application/json" },
    body: JSON.stringify(request),
  });
}
