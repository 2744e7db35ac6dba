import { once } from "node:events";
import { createServer } from "node:net";

import { systemRandom } from "@hearth/runtime";

/** The ports from `start` up to, but not including, `end`. */
export interface PortRange {
  readonly start: number;
  readonly end: number;
}

/**
 * The range of ports to choose from. It lies below the ephemeral port range, which starts at 32768
 * on Linux and 49152 elsewhere. An outgoing connection is therefore unlikely to take a node's port
 * while the node is down.
 */
export const STABLE_PORTS: PortRange = { start: 12_000, end: 32_000 };

/** Finds distinct free ports that are likely to remain available while a process restarts. */
export async function stablePorts(count: number, { start, end } = STABLE_PORTS): Promise<number[]> {
  const ports = new Set<number>();
  while (ports.size < count) {
    const port = start + Math.floor(systemRandom.next() * (end - start));
    if (await isFree(port)) ports.add(port);
  }
  return [...ports];
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  try {
    server.listen(port, "127.0.0.1");
    await once(server, "listening");
    return true;
  } catch {
    return false;
  } finally {
    server.close();
  }
}
