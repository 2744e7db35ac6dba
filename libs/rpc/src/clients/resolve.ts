import { lookup, resolveSrv } from "node:dns/promises";

import type { Address, Target } from "./target.ts";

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
