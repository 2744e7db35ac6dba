import { zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { fromBinary, fromJsonString, toBinary } from "@bufbuild/protobuf";
import { Code, ConnectError, createClient, type HandlerContext } from "@connectrpc/connect";
import {
  compressionGzip,
  createConnectTransport,
  createGrpcTransport,
  createGrpcWebTransport,
} from "@connectrpc/connect-node";
import { describe, expect, it } from "@jest/globals";
import { type PushRequest, PushRequestSchema, PusherService } from "@hearth/proto/push/v1";
import { implement, receivedMessageKey, type JsonToBinary, type ServiceRegistration } from "@hearth/rpc";

import { startServer } from "./support/start-server.ts";

/**
 * Creates a Push service that fails every call with an error that describes the request. We use an
 * error because the Push response has no fields that could carry this information.
 */
function pusher(jsonToBinary?: JsonToBinary): ServiceRegistration {
  const push = ({ series }: PushRequest): never => {
    const bytes = series.flatMap(({ samples }) => samples.map(({ rawProfile }) => rawProfile.length));
    throw new ConnectError([`${series.length} series`, ...bytes].join(), Code.AlreadyExists);
  };
  return implement(
    PusherService,
    { push },
    { readMaxBytes: 16 << 20, ...(jsonToBinary && { jsonToBinary }) },
  );
}

const services = [pusher()];
const headers = { "x-scope-orgid": "acme" };

const protocols = [
  { protocol: "Connect", create: createConnectTransport },
  { protocol: "gRPC", create: createGrpcTransport },
  { protocol: "gRPC-Web", create: createGrpcWebTransport },
];

describe.each(protocols)("a call over $protocol", ({ create }) => {
  describe.each([
    { codec: "binary", useBinaryFormat: true },
    { codec: "JSON", useBinaryFormat: false },
  ])("in $codec", ({ useBinaryFormat }) => {
    it.each([
      { name: "uncompressed", options: {} },
      { name: "compressed", options: { sendCompression: compressionGzip } },
    ])("$name, is rejected only if it has too many fields", async ({ options }) => {
      await using server = await startServer({ services });
      const transport = create({
        baseUrl: server.baseUrl,
        httpVersion: "2",
        useBinaryFormat,
        ...options,
      });
      const client = createClient(PusherService, transport);
      const push = (count: number): Promise<unknown> =>
        client.push({ series: Array.from({ length: count }, () => ({})) }, { headers });
      await expect(push(20_000)).rejects.toMatchObject({ rawMessage: "20000 series" });
      await expect(push(60_000)).rejects.toMatchObject({
        code: Code.InvalidArgument,
        rawMessage: expect.stringContaining("limit=50000 (-server.max-message-fields)"),
      });
    });

    it.each([
      { name: "uncompressed", options: {} },
      { name: "compressed", options: { sendCompression: compressionGzip } },
    ])("$name, may contain a profile of several megabytes", async ({ options }) => {
      const jsonToBinary: JsonToBinary = async (json) =>
        toBinary(PushRequestSchema, fromJsonString(PushRequestSchema, new TextDecoder().decode(json)));
      await using server = await startServer({ services: [pusher(jsonToBinary)] });
      const transport = create({ baseUrl: server.baseUrl, httpVersion: "2", useBinaryFormat, ...options });
      const samples = [{ rawProfile: new Uint8Array(2 << 20) }, { rawProfile: new Uint8Array(1) }];
      const call = createClient(PusherService, transport).push({ series: [{ samples }] }, { headers });
      await expect(call).rejects.toMatchObject({ rawMessage: `1 series,${2 << 20},1` });
    });
  });
});

it("large JSON is rejected for a service without jsonToBinary, and the message suggests protobuf", async () => {
  await using server = await startServer({ services });
  const baseUrl = server.baseUrl;
  const transport = createConnectTransport({ baseUrl, httpVersion: "1.1", useBinaryFormat: false });
  const rawProfile = new Uint8Array(3 << 20);
  const call = createClient(PusherService, transport).push(
    { series: [{ samples: [{ rawProfile }] }] },
    { headers },
  );
  await expect(call).rejects.toMatchObject({
    code: Code.InvalidArgument,
    rawMessage: expect.stringContaining("send it as protobuf"),
  });
});

it.each([
  { decompressesZstd: true, want: { rawMessage: "zstd, 2000 series" } },
  { decompressesZstd: false, want: { code: Code.Unimplemented } },
])(
  "zstd only reaches a service that decompresses it: $decompressesZstd",
  async ({ decompressesZstd, want }) => {
    const push = (_: PushRequest, { values }: HandlerContext): never => {
      const { bytes, compression } = values.get(receivedMessageKey)!;
      const { series } = fromBinary(PushRequestSchema, zstdDecompressSync(bytes));
      throw new ConnectError(`${compression}, ${series.length} series`, Code.AlreadyExists);
    };
    await using server = await startServer({
      services: [implement(PusherService, { push }, { decompressesZstd })],
    });
    const transport = createGrpcTransport({
      baseUrl: server.baseUrl,
      sendCompression: {
        ...compressionGzip,
        name: "zstd",
        compress: async (bytes) => zstdCompressSync(bytes),
      },
    });
    const series = Array.from({ length: 2000 }, () => ({}));
    await expect(createClient(PusherService, transport).push({ series }, { headers })).rejects.toMatchObject(
      want,
    );
  },
);
