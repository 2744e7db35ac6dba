import { createClient } from "@connectrpc/connect";
import { ScraperService } from "@hearth/proto/hearth/scraper/v1";
import { ScrapeService, type ListScrapeTargetsResponse, type ScrapeTarget } from "@hearth/proto/hearth/v1";
import { implement, tenantsKey, type ServiceRegistration } from "@hearth/rpc";
import type { Clock } from "@hearth/runtime";
import { onlyTenant } from "@hearth/tenancy";

import type { Member } from "./heartbeats.ts";

export interface ScrapeDeps {
  /** Returns the scrapers. It is undefined if this installation does not scrape. */
  readonly scrapers: (() => readonly Member[]) | undefined;
  readonly clock: Clock;
}

const TIMEOUT_MS = 3000;
const MAX_LISTED = 500;

const UNREACHABLE_SCRAPER = {
  reason: "unreachable",
  message: "a scraper does not respond, so targets may be missing from this list",
  remedy: "check that the scrapers are running, and that -scraper.address names them",
};

/** Implements `hearth.v1.ScrapeService`, by asking all scrapers for their share of the targets. */
export function scrapeService({ scrapers, clock }: ScrapeDeps): ServiceRegistration {
  return implement(
    ScrapeService,
    {
      async listScrapeTargets(_, { values, signal }) {
        const tenant = onlyTenant(values.get(tenantsKey), "scrape targets are listed per tenant");
        const results = await Promise.allSettled(
          (scrapers?.() ?? []).map(({ transport }) =>
            createClient(ScraperService, transport).listOwnTargets(
              { tenant },
              { signal, timeoutMs: TIMEOUT_MS },
            ),
          ),
        );
        const responses = results.flatMap((result) => (result.status === "fulfilled" ? result.value : []));
        // A scraper in this process may also be found through its address.
        const lists = distinct(responses, ({ replicaId }) => replicaId).flatMap(({ list }) => list ?? []);
        const isIncomplete = scrapers !== undefined && responses.length < Math.max(1, results.length);
        const { problems, ...merged } = mergeLists(lists);
        return {
          ...merged,
          problems: isIncomplete ? [UNREACHABLE_SCRAPER, ...problems] : problems,
          nowMs: BigInt(Math.floor(clock.nowMs())),
        };
      },
    },
    { roles: "read" },
  );
}

/** While a target moves between two scrapers, both may list it. The later scrape wins. */
function mergeLists(lists: readonly ListScrapeTargetsResponse[]) {
  const all = lists.flatMap(({ targets }) => targets).sort((a, b) => Number(a.lastScrapeMs - b.lastScrapeMs));
  const targets = distinct(all, nameOf).sort(
    (a, b) => Number(!a.problem) - Number(!b.problem) || (nameOf(a) < nameOf(b) ? -1 : 1),
  );
  const sumOf = (key: "targetCount" | "failingCount"): number =>
    lists.reduce((sum, list) => sum + list[key], 0);
  return {
    targets: targets.slice(0, MAX_LISTED),
    targetCount: sumOf("targetCount") - all.length + targets.length,
    failingCount: sumOf("failingCount") - countFailing(all) + countFailing(targets),
    problems: distinct(
      lists.flatMap(({ problems }) => problems),
      ({ message }) => message,
    ),
    jobs: [...new Set(lists.flatMap(({ jobs }) => jobs))].sort(),
  };
}

function nameOf({ serviceName, instance, job, profile, url }: ScrapeTarget): string {
  return `${serviceName}\n${instance}\n${job}\n${profile}\n${url}`;
}

function countFailing(targets: readonly ScrapeTarget[]): number {
  return targets.filter(({ problem }) => problem).length;
}

/** Keeps the last item with each key. */
function distinct<T>(items: readonly T[], keyOf: (item: T) => string): T[] {
  return [...new Map(items.map((item) => [keyOf(item), item])).values()];
}
