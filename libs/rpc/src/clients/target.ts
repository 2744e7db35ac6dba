import { lookup, resolveSrv } from "node:dns/promises";

import { InvalidArgumentError } from "@hearth/errors";

/** The address of one process. */
export interface Address {
  /**
   * A name for the process that stays the same across restarts. It defaults to `host:port` if no
   * name is configured.
   */
  readonly id: string;
  readonly host: string;
  readonly port: number;
  /**
   * The DNS name that `host` was resolved from, if any. The server's TLS certificate must be valid
   * for this name.
   */
  readonly hostName?: string;
}

/**
 * Describes how to find the instances of a service: from a fixed list of addresses or through DNS.
 */
export type Target =
  | { readonly type: "static"; readonly addresses: readonly Address[] }
  /** Looks up `host` periodically and uses every IP address that it resolves to. */
  | { readonly type: "dns"; readonly host: string; readonly port: number }
  /**
   * Looks up the SRV records for `name` periodically and uses the hosts and ports that they list.
   */
  | { readonly type: "srv"; readonly name: string; readonly resolvesHosts: boolean };

/** Returns the DNS name or the addresses of a target, for use in log messages. */
export function describeTarget(target: Target): string {
  if (target.type === "static") return target.addresses.map(({ id }) => id).join();
  return target.type === "dns" ? `${target.host}:${target.port}` : target.name;
}

/**
 * Parses a service address from the configuration. See docs/operations/cluster.md for the supported
 * formats.
 *
 * @throws {InvalidArgumentError} if the format is unknown.
 */
export function parseTarget(text: string): Target {
  const scheme = SCHEME.exec(text)?.[1];
  switch (scheme) {
    case undefined:
      return { type: "static", addresses: parseList(text) };
    case "dns:///":
    case "dns+":
    case "kubernetes:///":
      // Pyroscope's Helm chart puts an SRV prefix such as `_grpc._tcp.` before the service name.
      // Strip the prefix to get a plain host name.
      return {
        type: "dns",
        ...parseHostPort(text.slice(scheme.length).replace(/^_[\w-]+\._tcp\./, ""), text),
      };
    case "dnssrv+":
    case "dnssrvnoa+":
      return {
        type: "srv",
        name: parseSrvName(text.slice(scheme.length)),
        resolvesHosts: scheme === "dnssrv+",
      };
    default:
      throw new InvalidArgumentError(
        `unknown address format, use host:port,…, dns:///host:port, kubernetes:///service.namespace:port or dnssrv+name: address=${text}`,
      );
  }
}

/** Matches the scheme at the start of an address, such as `dns:///` or `dnssrv+`. */
const SCHEME = /^([a-z]+(?::\/\/\/?|\+))/;

/** Resolves a host name to all its IPv4 and IPv6 addresses. */
type Lookup = (host: string) => Promise<readonly string[]>;

/** Optional overrides for the system's DNS lookup functions. */
export interface Resolvers {
  readonly lookup?: Lookup;
  readonly lookupSrv?: (name: string) => Promise<readonly { readonly name: string; readonly port: number }[]>;
}

const systemLookup: Lookup = async (host) => {
  const found = await lookup(host, { all: true });
  return found.map(({ address }) => address);
};

/** Resolves a target to its current addresses, deduplicated and sorted by ID. */
export async function resolveTarget(target: Target, resolvers: Resolvers): Promise<Address[]> {
  const found = await addressesOf(target, resolvers);
  return [...new Map(found.map((address) => [address.id, address])).values()].sort(byId);
}

async function addressesOf(
  target: Target,
  { lookup = systemLookup, lookupSrv = resolveSrv }: Resolvers,
): Promise<readonly Address[]> {
  const resolveHost = async (host: string, port: number): Promise<Address[]> =>
    (await lookup(host)).map((ip) => ({ ...addressOf(ip, port), hostName: host.replace(/\.$/, "") }));
  if (target.type === "static") return target.addresses;
  if (target.type === "dns") return resolveHost(target.host, target.port);
  const records = await lookupSrv(target.name);
  if (!target.resolvesHosts) return records.map(({ name, port }) => addressOf(name, port));
  // A cached SRV record may point to a host that no longer exists. Skip hosts that fail to resolve,
  // so that the remaining hosts can still be used.
  const hosts = await Promise.allSettled(records.map(({ name, port }) => resolveHost(name, port)));
  const addresses = hosts.flatMap((host) => (host.status === "fulfilled" ? host.value : []));
  if (addresses.length === 0 && hosts[0]?.status === "rejected") throw hosts[0].reason;
  return addresses;
}

function addressOf(ip: string, port: number): Address {
  const host = ip.includes(":") ? `[${ip}]` : ip;
  return { id: `${host}:${port}`, host, port };
}

function byId(left: Address, right: Address): number {
  if (left.id === right.id) return 0;
  return left.id < right.id ? -1 : 1;
}

/**
 * Parses the DNS name for an SRV lookup. A trailing port is ignored, because each SRV record
 * specifies its own port.
 */
function parseSrvName(text: string): string {
  const name = /^([\w.-]+)(?::\d+)?$/.exec(text)?.[1];
  if (name !== undefined) return name;
  throw new InvalidArgumentError(
    `expected one name of SRV records, such as _grpc._tcp.example.com: got=${text}`,
  );
}

function parseList(text: string): Address[] {
  const addresses = text
    .split(",")
    .map((part) => part.trim())
    .filter((part) => part !== "")
    .map((part) => parseAddress(part, text));
  if (addresses.length === 0)
    throw new InvalidArgumentError("the address is empty, use host:port,… or dns:///host:port");
  const repeated = addresses.find(({ id }, index) => addresses.findIndex((other) => other.id === id) < index);
  if (repeated) throw new InvalidArgumentError(`an address is repeated: id=${repeated.id} address=${text}`);
  return addresses;
}

function parseAddress(part: string, whole: string): Address {
  const slash = part.indexOf("/");
  const { host, port } = parseHostPort(slash < 0 ? part : part.slice(0, slash), whole);
  return { id: slash < 0 ? `${host}:${port}` : part.slice(slash + 1), host, port };
}

function parseHostPort(text: string, whole: string): { host: string; port: number } {
  const [, host = "", digits = ""] = /^(\[[0-9a-fA-F:.]+\]|[^\s:/[\]]+):(\d{1,5})$/.exec(text) ?? [];
  const port = Number(digits);
  if (host === "" || port < 1 || port > 65_535) {
    throw new InvalidArgumentError(`an address must have the form host:port: got=${text} in=${whole}`);
  }
  return { host, port };
}
