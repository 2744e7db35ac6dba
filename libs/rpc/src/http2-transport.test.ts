import { execFile } from "node:child_process";
import { promisify } from "node:util";

import { expect, it } from "@jest/globals";

// This runs in a process of its own, because Jest would hide an uncaught exception.
const PROGRAM = `
  import { once } from "node:events";
  import { createServer } from "node:http";
  import { createClient } from "@connectrpc/connect";
  import { Health } from "@hearth/proto/grpc/health/v1";
  import { http2Transport } from "@hearth/rpc";

  await using server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const origin = "http://127.0.0.1:" + server.address().port;
  await using transport = http2Transport({ origin, connectTimeoutMs: 30_000, readMaxBytes: 1000 });
  console.log(await createClient(Health, transport).check({}).catch(({ name }) => name));
`;

it("fails a call, and not the process, if the peer speaks only HTTP/1.1", async () => {
  const args = ["--input-type=module", "--eval", PROGRAM];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname });
  expect(stdout).toBe("ConnectError\n");
});
