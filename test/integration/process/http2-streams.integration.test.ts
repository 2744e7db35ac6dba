import { once } from "node:events";
import { connect, type Settings } from "node:http2";

import { expect, it } from "@jest/globals";

import { ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

it("-server.grpc-max-concurrent-streams is announced to clients", async () => {
  const folder = temporaryFolder("http2-streams");
  const flags = ["-server.grpc-max-concurrent-streams=7"];
  const server = await ServerProcess.start({ dir: folder.path, flags });
  const session = connect(server.url);
  const [settings] = (await once(session, "remoteSettings")) as [Settings];
  session.destroy();
  await server[Symbol.asyncDispose]();
  folder.remove();
  expect(settings.maxConcurrentStreams).toBe(7);
}, 180_000);
