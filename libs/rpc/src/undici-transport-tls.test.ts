import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import type { TLSSocket } from "node:tls";

import { createClient } from "@connectrpc/connect";
import { describe, expect, it } from "@jest/globals";

import { Code } from "@hearth/errors";
import { SegmentWriterService } from "@hearth/proto/hearth/segmentwriter/v1";

import { type ClientTls, undiciTransport } from "./index.ts";

const pem = (name: string): Buffer =>
  readFileSync(join(import.meta.dirname, "..", "test", "certificates", name));
const [cert, key] = [pem("self.crt"), pem("self.key")];

/**
 * Starts a server that requires mutual TLS, and creates a client that connects to it. The returned
 * `subjects` array records the common name of each client certificate that the server sees.
 */
async function against(tls: ClientTls | undefined) {
  const subjects: unknown[] = [];
  const options = { cert, key, ca: cert, requestCert: true, rejectUnauthorized: true };
  const server = createServer(options, (request, response) => {
    subjects.push((request.socket as TLSSocket).getPeerCertificate().subject.CN);
    response.end();
  }).listen(0, "127.0.0.1");
  await new Promise((resolve) => server.once("listening", resolve));
  const transport = undiciTransport({
    origin: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    maxConnections: 1,
    connectTimeoutMs: 5_000,
    defaultTimeoutMs: 5_000,
    readMaxBytes: 1000,
    ...(tls && { tls }),
  });
  return {
    subjects,
    client: createClient(SegmentWriterService, transport),
    async [Symbol.asyncDispose]() {
      await transport[Symbol.asyncDispose]();
      server.closeAllConnections();
      server.close();
    },
  };
}

describe("a call over TLS", () => {
  it("presents its certificate to a trusted server", async () => {
    await using end = await against({ ca: cert, cert, key });
    await end.client.push({});
    expect(end.subjects).toEqual(["rpc test"]);
  });

  it("fails if the server's authority is not trusted", async () => {
    await using end = await against(undefined);
    // Clients may see the message, so only operators get the address.
    await expect(end.client.push({})).rejects.toMatchObject({
      code: Code.Unavailable,
      message: "cannot reach another process",
      operatorFacts: expect.stringContaining("127.0.0.1"),
    });
    expect(end.subjects).toEqual([]);
  });
});
