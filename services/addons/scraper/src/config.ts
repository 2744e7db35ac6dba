import { defineSettings, setting, type SettingsOf } from "@hearth/config";
import { DEFAULT_TENANT } from "@hearth/tenancy";

export type ScrapeSettings = SettingsOf<typeof scrapeSettings>;

export const scrapeSettings = defineSettings(
  "Scraping",
  {
    targets: setting.list({
      flag: "scrape.targets",
      default: [],
      category: "basic",
      doc: "Go programs with net/http/pprof to scrape, each as service=host:port or service=URL, such as checkout=localhost:6060.",
    }),
    configFile: setting.string({
      flag: "scrape.config-file",
      default: "",
      category: "basic",
      doc: "YAML file with scrape_configs, for discovery, relabeling, credentials and tenants; see docs/guides/scraping.md. Changes apply within seconds.",
    }),
    intervalMs: setting.durationMs({
      flag: "scrape.interval",
      default: "15s",
      min: "2s",
      max: "10m",
      doc: "Time between scrapes, unless a job sets scrape_interval. A CPU profile is recorded for one second less.",
    }),
    tenant: setting.string({
      flag: "scrape.tenant-id",
      default: DEFAULT_TENANT,
      doc: "Tenant that gets the scraped profiles, unless a job names another one.",
    }),
    maxTargets: setting.int({
      flag: "scrape.max-targets",
      default: 20_000,
      min: 1,
      doc: "Maximum number of targets of all jobs and replicas together. Each profile of a program is one target. Tenants, and their jobs and namespaces, get equal shares. With -memory-limit, the default may be lower.",
    }),
    maxProfileBytes: setting.sizeBytes({
      flag: "scrape.max-profile-size",
      default: 16 * 2 ** 20,
      min: 1024,
      max: 256 * 2 ** 20,
      doc: "Maximum size of a target's response, before and after decompression. The tenant's limits also apply to what is stored.",
    }),
    maxBufferBytes: setting.sizeBytes({
      flag: "scrape.max-buffer-memory",
      default: 64 * 2 ** 20,
      min: 2 ** 20,
      doc: "Memory for profiles that are being downloaded or wait to be stored. When it is full, the tenant and namespace that use the most lose their largest one.",
    }),
    maxBaselineBytes: setting.sizeBytes({
      flag: "scrape.max-baseline-memory",
      default: 128 * 2 ** 20,
      min: 1024,
      doc: "Memory for the previous values of cumulative profiles, at 24 bytes per stack. One target may use an eighth of it.",
    }),
    workerThreads: setting.int({
      flag: "scrape.worker-threads",
      default: 1,
      min: 1,
      doc: "Threads that decode scraped profiles and compute deltas. If the distributor or the segment writer runs in the same process, they share their threads, and the largest of the numbers applies.",
    }),
  },
  ({ targets }) =>
    targets
      .filter((text) => parseNamedTarget(text) === undefined)
      .map(
        (text) =>
          `-scrape.targets must be service=host:port or service=URL, without credentials or a query, such as checkout=localhost:6060, but entry ${targets.indexOf(text) + 1} is not`,
      ),
);

export function isScraping({ targets, configFile }: ScrapeSettings): boolean {
  return targets.length > 0 || configFile !== "";
}

/**
 * Parses an entry of `-scrape.targets`, or returns undefined if it is invalid. The path of the URL
 * is the part before `/debug/pprof`, although people may paste that too.
 */
export function parseNamedTarget(text: string): { serviceName: string; url: URL } | undefined {
  const [, serviceName, place = ""] = /^([^=]+)=(.+)$/u.exec(text) ?? [];
  const hasScheme = place.includes("://");
  const url = URL.parse(hasScheme ? place : `http://${place}`);
  if (serviceName === undefined || url === null || !(hasScheme || /:\d+(?:\/|$)/u.test(place)))
    return undefined;
  if (!/^https?:$/u.test(url.protocol) || url.href !== url.origin + url.pathname) return undefined;
  url.pathname = url.pathname.replace(/\/debug\/pprof(?:\/.*)?$/su, "");
  return { serviceName, url };
}
