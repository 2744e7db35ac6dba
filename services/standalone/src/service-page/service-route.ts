import { InvalidArgumentError, shorten } from "@hearth/errors";
import type { QueryFrontendService } from "@hearth/query-frontend";
import type { Clock } from "@hearth/runtime";
import { TENANT_HEADER } from "@hearth/tenancy";
import type { LimitsSource } from "@hearth/tenant-limits";
import type { FastifyInstance } from "fastify";
import { sendPage } from "../html/page-responses.ts";
import { renderServicePage } from "./service-page.ts";

export interface ServiceRouteDeps {
  readonly frontend: QueryFrontendService;
  readonly limits: LimitsSource;
  readonly clock: Clock;
  readonly resolveTenants: (header: Headers) => readonly string[];
}

const DEFAULT_RANGE_MS = 24 * 3_600_000;

/** Serves a service's page at `/service?name=…`. */
export function registerServiceRoute(app: FastifyInstance, deps: ServiceRouteDeps): void {
  app.get("/service", async (request, reply) => {
    const header = request.headers[TENANT_HEADER];
    const tenants = deps.resolveTenants(
      new Headers(header === undefined ? {} : { [TENANT_HEADER]: String(header) }),
    );
    const query = new URL(request.url, "http://localhost").searchParams;
    const serviceName = query.get("name") ?? "";
    const maxLengthsMs = tenants.map((tenant) => deps.limits.limitsFor(tenant).maxQueryLengthMs || Infinity);
    const untilMs = timeOf(query, "until") ?? deps.clock.nowMs();
    const fromMs = timeOf(query, "from") ?? untilMs - Math.floor(Math.min(DEFAULT_RANGE_MS, ...maxLengthsMs));
    const closed = new AbortController();
    reply.raw.once("close", () => closed.abort());
    const wanted = { serviceName, start: BigInt(fromMs), end: BigInt(untilMs) };
    const answer = await deps.frontend.unsymbolizedBinaries(tenants, wanted, closed.signal);
    return sendPage(reply, renderServicePage(serviceName, { fromMs, untilMs }, answer));
  });
}

function timeOf(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name);
  if (text === null) return undefined;
  if (/^\d{1,14}$/u.test(text)) return Number(text);
  throw new InvalidArgumentError(`${name} must be a time in Unix milliseconds, but is "${shorten(text)}"`);
}
