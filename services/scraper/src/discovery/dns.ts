import type { Resolver } from "node:dns/promises";
import { UnavailableError } from "@hearth/errors";
import type { Clock } from "@hearth/runtime";

import type { DnsConfig } from "../jobs/job-schema.ts";
import type { Candidate } from "../targets/target.ts";
import { polling, type Discovery, type Sink } from "./discovery.ts";

export interface DnsResolver extends Pick<Resolver, "resolveSrv"> {
  resolve4(name: string): Promise<string[]>;
  resolve6(name: string): Promise<string[]>;
}

const NO_RECORDS = new Set(["ENOTFOUND", "ENODATA"]);
const REMEDY =
  "check the type of the records, and write the name in full, because search domains don't apply";

/** Looks up names regularly. A name keeps its targets while the DNS server does not respond. */
export function dnsDiscovery(config: DnsConfig, resolver: DnsResolver, clock: Clock): Discovery {
  const refresh = async (sink: Sink): Promise<void> => {
    const failures: string[] = [];
    for (const name of config.names) {
      try {
        await sink.set(name, await lookUp(name, config, resolver));
      } catch (error) {
        const { code = "" } = error as NodeJS.ErrnoException;
        if (NO_RECORDS.has(code)) await sink.set(name, []);
        failures.push(`cannot find ${config.type} records for ${name}: ${code}`);
      }
    }
    if (failures.length > 0) throw new UnavailableError(failures[0]!);
  };
  return polling(refresh, { intervalMs: config.refresh_interval, remedy: REMEDY }, clock);
}

async function lookUp(name: string, { type, port }: DnsConfig, resolver: DnsResolver): Promise<Candidate[]> {
  if (type === "SRV") {
    return (await resolver.resolveSrv(name)).map((record) => ({
      labels: {
        __address__: `${record.name}:${record.port}`,
        __meta_dns_name: name,
        __meta_dns_srv_record_target: record.name,
        __meta_dns_srv_record_port: String(record.port),
      },
    }));
  }
  const hosts =
    type === "A" ? await resolver.resolve4(name) : (await resolver.resolve6(name)).map((ip) => `[${ip}]`);
  return hosts.map((host) => ({ labels: { __address__: `${host}:${port}`, __meta_dns_name: name } }));
}
