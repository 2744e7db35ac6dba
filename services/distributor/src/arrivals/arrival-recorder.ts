import type { IncomingMessage } from "node:http";
import { isIP } from "node:net";
import { ArrivalLogService } from "@hearth/proto/hearth/distributor/v1";
import { ArrivalOutcome } from "@hearth/proto/hearth/v1";
import { ProfilesService } from "@hearth/proto/opentelemetry/proto/collector/profiles/v1development";
import { PusherService } from "@hearth/proto/push/v1";
import { implement, methodPath, type ServiceRegistration } from "@hearth/rpc";
import { ByteCache, type Clock, type Random } from "@hearth/runtime";
import { callerOf, type RequestFailure, type RequestObserver } from "@hearth/server";
import type { TenantDeletions } from "@hearth/tenant-store";
import type { DistributorMetrics } from "../metrics.ts";
import { ArrivalLog } from "./arrival-log.ts";
import { clip, type Origin } from "./build-arrival.ts";
import { outcomeOf, type ArrivalReport } from "./report.ts";
import { failureOf, groupProfiles, type ProfileGroup } from "./group-profiles.ts";

export interface ArrivalRecorderDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly metrics: DistributorMetrics;
}

const OUTCOME_LABELS = new Map<ArrivalOutcome, string>([
  [ArrivalOutcome.ACCEPTED, "accepted"],
  [ArrivalOutcome.DROPPED, "dropped"],
]);

const reports = new WeakMap<IncomingMessage, ArrivalReport>();

/**
 * Returns the report in which a request's handler notes what became of its profiles. If no
 * `ArrivalRecorder` observes the request, the report is a throwaway object.
 */
export function reportOf(request: IncomingMessage | undefined): ArrivalReport {
  return (request && reports.get(request)) ?? {};
}

/**
 * Watches the requests that deliver profiles, and keeps a log of each tenant's arrivals: records of
 * whether its profiles were accepted, dropped or rejected.
 */
export class ArrivalRecorder {
  readonly #deps: ArrivalRecorderDeps;
  readonly #logs: ByteCache<ArrivalLog>;

  constructor(memoryBytes: number, deps: ArrivalRecorderDeps) {
    this.#deps = deps;
    this.#logs = new ByteCache(memoryBytes);
  }

  readonly observer: RequestObserver = (request, path) => {
    const origin = originOf(request, path);
    // A sender without the `write` role must leave no trace among a tenant's arrivals.
    if (origin === undefined || !callerOf(request).may("write")) return undefined;
    reports.set(request, {});
    return (failure) => {
      const known = reportOf(request);
      // Drop the report now. An idle connection may keep its last request alive, and the report
      // would then keep whole profiles in memory.
      reports.delete(request);
      const [tenant, ...others] = callerOf(request).tenants;
      if (tenant === undefined || others.length > 0) return this.#count("", "no_tenant", 1);
      const record = (): void => {
        const isIncomplete = origin.endpoint === "ingest" && !(known.profiles && known.format);
        const report = isIncomplete ? { ...statedInUrl(request.url ?? ""), ...known } : known;
        this.#record(copyOf(tenant), groupProfiles(report, failure), {
          ...origin,
          format: report.format ?? origin.format,
        });
      };
      // The profiles of a client that has left may still be stored.
      if (known.pending) void known.pending.then(record, record);
      else record();
    };
  };

  /** Records a push that has no HTTP request to observe, such as that of Hearth's own scraper. */
  async recordInternal(tenant: string, push: (report: ArrivalReport) => Promise<unknown>): Promise<void> {
    const report: ArrivalReport = {};
    let failure: RequestFailure | undefined;
    try {
      await push(report);
    } catch (error) {
      failure = failureOf(error as Error);
      throw error;
    } finally {
      this.#record(copyOf(tenant), groupProfiles(report, failure), INTERNAL_ORIGIN);
    }
  }

  /**
   * Returns the internal service through which the logs are read. It trusts the tenant in the
   * request, and applies the latest deletions before it responds.
   */
  serve(deletions: Pick<TenantDeletions, "register" | "catchUp">): ServiceRegistration {
    deletions.register("arrivals", (deletion) => this.#logs.get(copyOf(deletion.tenant))?.forget(deletion));
    return implement(ArrivalLogService, {
      readLog: async ({ tenant }, { signal }) => {
        await deletions.catchUp(signal);
        return this.#logs.get(copyOf(tenant))?.read(this.#deps.clock.nowMs()) ?? {};
      },
    });
  }

  #record(tenant: string, groups: readonly ProfileGroup[], origin: Origin): void {
    const { clock, random } = this.#deps;
    const log = this.#logs.get(tenant) ?? new ArrivalLog(Math.floor(random.next() * 2 ** 48).toString(36));
    log.add(groups, origin, clock.nowMs());
    this.#logs.set(tenant, log, log.sizeBytes);
    for (const { reason, profileCount } of groups) this.#count(tenant, reason, profileCount);
  }

  #count(tenant: string, reason: string, profileCount: number): void {
    const outcome = OUTCOME_LABELS.get(outcomeOf(reason)) ?? "rejected";
    this.#deps.metrics.arrivals.inc({ outcome, reason, tenant }, profileCount);
  }
}

/** Copies a string, because in V8 a substring can keep a much longer string alive. */
function copyOf(tenant: string): string {
  return clip(tenant, Infinity);
}

const ENDPOINTS: ReadonlyMap<string, Pick<Origin, "endpoint" | "format">> = new Map([
  [methodPath(PusherService.method.push), { endpoint: "push", format: "pprof" }],
  ["/ingest", { endpoint: "ingest", format: "" }],
  ["/pyroscope/ingest", { endpoint: "ingest", format: "" }],
  ["/v1development/profiles", { endpoint: "otlp-http", format: "otlp" }],
  [methodPath(ProfilesService.method.export), { endpoint: "otlp-http", format: "otlp" }],
]);

/** The origin of the profiles that Hearth has scraped, or has recorded of itself. */
const INTERNAL_ORIGIN: Origin = {
  endpoint: "internal",
  format: "pprof",
  address: "",
  forwardedFor: "",
  userAgent: "",
};

/**
 * Returns the origin of a request, or undefined if `path` does not receive profiles. We record only
 * selected headers and never the URL, because the rest may contain credentials.
 */
function originOf({ headers, socket }: IncomingMessage, path: string): Origin | undefined {
  const known = ENDPOINTS.get(path);
  if (known === undefined) return undefined;
  const isOtlpGrpc = known.format === "otlp" && headers["content-type"]?.startsWith("application/grpc");
  const forwardedFor = headers["x-forwarded-for"]?.toString().split(",", 1)[0]?.trim() ?? "";
  return {
    endpoint: isOtlpGrpc ? "otlp-grpc" : known.endpoint,
    format: known.format,
    address: socket.remoteAddress?.replace(/^::ffff:/u, "") ?? "",
    forwardedFor: isIP(forwardedFor) === 0 ? "" : forwardedFor,
    userAgent: headers["user-agent"] ?? "",
  };
}

/**
 * Returns the service and format that an `/ingest` URL states. We need these to describe a request
 * that was rejected before its parameters were parsed, or whose parameters are invalid.
 */
function statedInUrl(url: string): ArrivalReport {
  const query = new URLSearchParams(url.slice(url.indexOf("?") + 1));
  const service = query.get("name")?.split("{", 1)[0]?.trim();
  return {
    format: query.get("format") ?? "",
    profiles: [{ labels: service ? [{ name: "service_name", value: service }] : [] }],
  };
}
