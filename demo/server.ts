import { once } from "node:events";
import { createServer } from "node:net";

import { freePorts } from "@hearth/testing";
import { ServerProcess } from "../test/support/server-process.ts";
import type { GitHost } from "./git-host.ts";
import { DEFAULT_PORT, type Options } from "./options.ts";
import { BACKFILL_FLAGS } from "./push.ts";

/** Starts the demo's server, without waiting until it is ready. */
export async function launchServer(
  dir: string,
  { port, host }: Options,
  gitHost: GitHost,
): Promise<ServerProcess> {
  // Check the port first. If another Hearth were listening there, it would get the shop's profiles.
  const preferred = port ?? DEFAULT_PORT;
  const isAvailable = await canListen(preferred, host);
  if (!isAvailable && port !== undefined)
    throw new Error(`port ${port} is in use or not permitted; choose another with --port`);
  const [spare = 0, rpc = 0] = await freePorts(2);
  const redirect = new URL(`redirect-github.mjs?host=${gitHost.url}`, import.meta.url);
  return ServerProcess.launch({
    dir,
    env: { NODE_OPTIONS: `--import=${redirect.href}` },
    ports: { http: isAvailable ? preferred : spare, rpc },
    flags: [...BACKFILL_FLAGS, `-server.http-listen-address=${host}`],
  });
}

async function canListen(port: number, host: string): Promise<boolean> {
  const probe = createServer().listen(port, host);
  try {
    await once(probe, "listening");
  } catch {
    return false;
  }
  await once(probe.close(), "close");
  return true;
}
