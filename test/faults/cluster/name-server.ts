import { createSocket } from "node:dgram";
import { once } from "node:events";

const HEADER_BYTES = 12;

export interface NameServer extends AsyncDisposable {
  /** Environment variables that make a Node.js process send its SRV lookups to this server. */
  readonly env: Readonly<Record<string, string>>;
}

/**
 * Starts a DNS server that responds to every query with SRV records for 127.0.0.1. It stands in for
 * Kubernetes headless services, except that instances are distinguished by port rather than by pod
 * address.
 */
export async function startNameServer(portsOf: (name: string) => readonly number[]): Promise<NameServer> {
  const socket = createSocket("udp4", (query, from) =>
    socket.send(respond(query, portsOf), from.port, from.address),
  );
  await once(socket.bind(0, "127.0.0.1"), "listening");
  const preload = `process.getBuiltinModule("dns").setServers(["127.0.0.1:${socket.address().port}"])`;
  return {
    env: { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(preload)}` },
    [Symbol.asyncDispose]: () => socket[Symbol.asyncDispose](),
  };
}

/** Builds the response to a DNS query. See RFC 1035 §4.1 for the message format. */
function respond(query: Buffer, portsOf: (name: string) => readonly number[]): Buffer {
  const labels: string[] = [];
  let at = HEADER_BYTES;
  for (; query[at]; at += query[at]! + 1) labels.push(query.toString("latin1", at + 1, at + 1 + query[at]!));
  const ports = portsOf(labels.join(".").toLowerCase());
  const header = words(query.readUInt16BE(0), 0x8180, 1, ports.length, 0, 0);
  return Buffer.concat([header, query.subarray(HEADER_BYTES, at + 5), ...ports.map(srvRecord)]);
}

function srvRecord(port: number): Buffer {
  const host = ["127", "0", "0", "1", ""].map((label) => Buffer.from([label.length, ...Buffer.from(label)]));
  const data = Buffer.concat([words(0, 0, port), ...host]);
  // The record starts with a pointer to the queried name, the type (33 = SRV), the class (1 = IN)
  // and a TTL of 0.
  return Buffer.concat([words(0xc000 + HEADER_BYTES, 33, 1, 0, 0, data.length), data]);
}

function words(...values: number[]): Buffer {
  return Buffer.from(values.flatMap((value) => [value >> 8, value & 0xff]));
}
