/** The configuration of the cluster. It scales the periods that take hours by default. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { authFileText } from "@hearth/auth/testing";
import { MINUTE_MS } from "@hearth/runtime/time-units";

import { TENANT as LEDGER_TENANT } from "../durability/client.ts";
import { OPERATOR, SPREAD_LIMITS } from "./roles.ts";

/** In the short hours of the day. It is a quarter of the run, so most of the run is steady. */
export const RETENTION_HOURS = 6;

/** Each tenant has a token of the same name. Only the first four have a retention period. */
export const TENANTS = ["shop", "apps", "fleet", "hearth", "archive", "trends", LEDGER_TENANT] as const;
export type Tenant = (typeof TENANTS)[number];

export interface Surroundings {
  readonly hourMs: number;
  readonly prometheusUrl: string;
  /** The `host:port` of a Go program to scrape. */
  readonly scraped: string;
}

/** Writes the configuration files into `dir`, and returns the flags of every process. */
export function writeSettings(dir: string, { hourMs, prometheusUrl, scraped }: Surroundings): string[] {
  const hours = (count: number, atLeastMs = 0): string =>
    `${Math.round(Math.max(count * hourMs, atLeastMs))}ms`;
  const file = (name: string, text: string): string => {
    writeFileSync(join(dir, name), text);
    return join(dir, name);
  };
  const metastore = {
    levels: [{ maxage: hours(0.2) }, { maxage: hours(0.5) }, { maxage: hours(1.5) }],
    // Objects must outlast the longest query.
    cleanupdelay: hours(0.5, MINUTE_MS),
  };
  const retention = { retention_period: hours(RETENTION_HOURS) };
  const overrides = {
    shop: retention,
    // A finding needs ten minutes of each version.
    apps: { retention_period: hours(RETENTION_HOURS, 30 * MINUTE_MS) },
    fleet: { retention_period: hours(RETENTION_HOURS, 30 * MINUTE_MS) },
    hearth: retention,
    trends: { compaction_downsample_5m_after: "12h" },
    [LEDGER_TENANT]: SPREAD_LIMITS,
  };
  const roles = ["write", "read", "edit", "delete"] as const;
  const tokens = {
    ...Object.fromEntries(TENANTS.map((name) => [name, { tenants: [name], roles }])),
    [OPERATOR]: { tenants: "all", roles: ["operate"] },
  } as const;
  const anonymous = { tenants: "all", roles: ["monitor"] } as const;
  return [
    `-config.file=${file("config.yaml", JSON.stringify({ metastore }))}`,
    `-runtime-config.file=${file("overrides.yaml", JSON.stringify({ overrides }))}`,
    `-auth.file=${file("auth.yaml", authFileText({ tokens, anonymous }))}`,
    `-auth.secret-file=${file("secret", "0123456789abcdef".repeat(4))}`,
    "-log.level=info",
    "-log.format=json",
    // The test harness turns this off for speed.
    "-query-backend.warm-up=true",
    "-metastore.compaction-rollup-min-size=262144",
    `-metastore.compaction-lone-block-age=${hours(2)}`,
    `-metastore.deletion-rewrite-delay=${hours(0.25)}`,
    `-metastore.deletion-keep-period=${hours(4)}`,
    `-metastore.index.cleanup-interval=${hours(0.25)}`,
    `-metastore.index.cleanup-grace-period=${hours(0.25)}`,
    `-metastore.index.orphan-sweep-interval=${hours(1)}`,
    `-metastore.index.orphan-grace-period=${hours(2, 3 * MINUTE_MS)}`,
    `-query-frontend.change-check-interval=${hours(0.25, MINUTE_MS / 2)}`,
    "-ruler.enabled",
    `-ruler.remote-write-url=${prometheusUrl}/api/v1/write`,
    "-self-profiling.enabled",
    "-self-profiling.tenant-id=hearth",
    `-scrape.targets=scraped=${scraped}`,
    "-scrape.tenant-id=apps",
    "-scraper.address=dnssrvnoa+_grpc._tcp.query-frontend.hearth.test",
  ];
}

/** Writes a second scrape job into `dir`, and returns the flag of the one scraper that knows it. */
export function writeOwnScrapeJob(dir: string, scraped: string): string {
  const job = {
    job_name: "own",
    static_configs: [{ targets: [scraped], labels: { service_name: "scraped-again" } }],
    // A Go program records only one CPU profile at a time, and the other job asks for that.
    profiling_config: { pprof_config: { process_cpu: { enabled: false } } },
  };
  const path = join(dir, "scrape.yaml");
  writeFileSync(path, JSON.stringify({ scrape_configs: [job] }));
  return `-scrape.config-file=${path}`;
}
