import type { MetastoreClients } from "@hearth/clients";
import type { Clock } from "@hearth/runtime";
import type { Readiness } from "@hearth/server";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { tenantsOf } from "../html/page-tenants.ts";
import { renderHomePage, type HomeService, type HomeTenant } from "./home-page.ts";

export interface HomeDeps {
  readonly metastore: MetastoreClients;
  readonly readiness: () => Readiness;
  readonly clock: Clock;
  readonly version: string;
  readonly multitenancyEnabled: boolean;
  /**
   * The admin server's port, or undefined if the operator pages are available on the public port.
   */
  readonly adminPort: number | undefined;
}

/**
 * How far back the home page looks when listing services, measured from the tenant's newest
 * profile.
 */
const SHOWN_RANGE_MS = 24 * 3600 * 1000;

/** Serves the home page at `/`. */
export function registerHomeRoutes(app: FastifyInstance, deps: HomeDeps): void {
  app.get("/", async (request, reply) => {
    const slash = redirectToSlash(request.url);
    if (slash !== undefined) return reply.redirect(slash);
    const failed = (await deps.readiness().evaluate()).find((result) => !result.ready);
    const tenants = failed === undefined ? tenantsOf(request, deps.multitenancyEnabled) : [];
    const page = renderHomePage({
      version: deps.version,
      ready: failed === undefined,
      reason: failed && `${failed.name}: ${failed.reason ?? ""}`,
      address: addressOf(request),
      multitenancyEnabled: deps.multitenancyEnabled,
      adminPort: deps.adminPort,
      nowMs: deps.clock.nowMs(),
      tenants: await Promise.all(tenants.map((tenant) => describeTenant(deps.metastore, tenant))),
    });
    return reply.type("text/html; charset=utf-8").header("Cache-Control", "no-store").send(page);
  });
}

/** Returns the server's address as the browser sees it, including the path prefix. */
function addressOf(request: FastifyRequest): string {
  const [path = ""] = request.url.split("?", 1);
  return `${request.protocol}://${request.host}${path.replace(/\/+$/, "")}`;
}

/**
 * If `url` lacks a trailing slash, returns a redirect target that adds the slash. Returns undefined
 * if no redirect is needed. The home page uses relative links, which break under a path prefix
 * unless the URL ends in a slash. The redirect is relative too, because a proxy may have added a
 * prefix of its own.
 */
export function redirectToSlash(url: string): string | undefined {
  const [path = ""] = url.split("?", 1);
  if (path.endsWith("/")) return undefined;
  const folder = path.slice(path.lastIndexOf("/") + 1);
  return `${folder}/${url.slice(path.length)}`;
}

async function describeTenant(metastore: MetastoreClients, tenant: string): Promise<HomeTenant> {
  const stats = await metastore.tenants.getTenant({ tenant });
  const untilMs = Number(stats.newestProfileTimeMs);
  const fromMs = Math.max(Number(stats.oldestProfileTimeMs), untilMs - SHOWN_RANGE_MS);
  return {
    name: tenant,
    sizeBytes: Number(stats.sizeBytes),
    blockCount: Number(stats.blockCount),
    lastPushMs: Number(stats.lastIngestTimeMs),
    fromMs,
    untilMs,
    services: stats.dataIngested ? await servicesOf(metastore, { tenant, fromMs, untilMs }) : [],
  };
}

/**
 * Returns the tenant's services in the given time range, sorted by name. Each service's profile
 * types are sorted too.
 */
async function servicesOf(
  metastore: MetastoreClients,
  { tenant, fromMs, untilMs }: { tenant: string; fromMs: number; untilMs: number },
): Promise<HomeService[]> {
  const { labelSets } = await metastore.metadataQuery.queryMetadataLabels({
    tenants: [tenant],
    startTimeMs: BigInt(fromMs),
    endTimeMs: BigInt(untilMs),
    labelNames: ["service_name", "__profile_type__"],
  });
  const services = new Map<string, Set<string>>();
  for (const { labels } of labelSets) {
    const value = (name: string): string => labels.find((label) => label.name === name)?.value ?? "";
    const types = services.get(value("service_name")) ?? new Set();
    services.set(value("service_name"), types.add(value("__profile_type__")));
  }
  return Array.from(services, ([name, profileTypes]) => ({
    name,
    profileTypes: [...profileTypes].sort(),
  })).sort((left, right) => (left.name < right.name ? -1 : 1));
}
