import { Code, type DiskError, InvalidArgumentError, shorten } from "@hearth/errors";
import { StorageError } from "@hearth/object-store";
import { type BuildInfo, buildInfoResponse, type MetricRegistry } from "@hearth/telemetry";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import { callerOf } from "../access/callers.ts";
import { needs } from "../access/roles.ts";
import { sendPlainError } from "../routing/plain-errors.ts";
import type { CheckResult, Readiness, ReadinessScope } from "./readiness.ts";

export interface OperationsDeps {
  readonly readiness: Pick<Readiness, "evaluate">;
  readonly registry: MetricRegistry;
  readonly buildInfo: BuildInfo;
  readonly config: ConfigPages;
  /**
   * Whether to serve only `/ready` and `/live`. Set this when another listener serves the remaining
   * routes.
   */
  readonly probesOnly?: boolean;
}

/** Functions that render the configuration as YAML, without revealing secrets. */
export interface ConfigPages {
  readonly current: () => string;
  /** Renders only the settings that differ from their defaults. */
  readonly diff: () => string;
  readonly defaults: () => string;
}

const TEXT = "text/plain; charset=utf-8";

/**
 * Returns the routes for health probes, metrics and status pages. None of them requires a tenant.
 */
export function operationsRoutes(deps: OperationsDeps): (app: FastifyInstance) => void {
  const { readiness, registry, buildInfo, config } = deps;
  return (app) => {
    app.get("/ready", needs("none"), async (request, reply) => {
      const scope = scopeOf(request);
      if ("verbose" in (request.query as object) && !callerOf(request.raw).may("monitor"))
        app.requireRole(reply, "monitor");
      return sendReadiness(request, reply, await readiness.evaluate(scope));
    });
    app.get("/live", needs("none"), (_, reply) => reply.type(TEXT).send("alive\n"));
    if (deps.probesOnly === true) return;
    app.get("/metrics", needs("monitor"), async (_, reply) => {
      const { contentType, body } = await registry.expose();
      return reply.type(contentType).send(body);
    });
    app.get("/api/v1/status/buildinfo", needs("monitor"), (_, reply) =>
      reply.send(buildInfoResponse(buildInfo)),
    );
    app.get("/api/v1/status/routes", needs("monitor"), (_, reply) =>
      reply.send({ routes: app.declaredRoutes }),
    );
    app.get("/api/v1/status/config", needs("monitor"), (_, reply) => reply.type(TEXT).send(config.current()));
    app.get("/api/v1/status/config/diff", needs("monitor"), (_, reply) =>
      reply.type(TEXT).send(config.diff()),
    );
    app.get("/api/v1/status/config/default", needs("monitor"), (_, reply) =>
      reply.type(TEXT).send(config.defaults()),
    );
  };
}

/** A failure that keeps a process from starting, but that may pass. */
export type Outage = DiskError | StorageError;

export interface OutageDeps {
  readonly outage: () => Outage;
  readonly retryAfterMs: number;
}

/**
 * Tells health probes, users and profiling agents on every path why the server is unable to start.
 */
export function registerOutageRoutes(app: FastifyInstance, deps: OutageDeps): void {
  app.get("/live", needs("none"), (_, reply) => reply.type("text/plain; charset=utf-8").send("alive\n"));
  app.get("/ready", needs("none"), ({ raw }, reply) => {
    const text = callerOf(raw).may("monitor") ? `not started: ${deps.outage().report}` : "not started";
    return reply.code(503).type("text/plain; charset=utf-8").send(`${text}\n`);
  });
  // Reject requests before parsing the body, because a parse error would produce a 4xx response.
  // Agents retry after a 503, but drop their profiles after a 4xx.
  app.all(
    "/*",
    { ...needs("none"), onRequest: async (request, reply) => reject(request, reply, deps) },
    () => undefined,
  );
}

function reject(request: FastifyRequest, reply: FastifyReply, deps: OutageDeps): FastifyReply {
  const outage = deps.outage();
  // We send `outage.message` rather than `outage.report`, because the report contains a path that
  // clients do not need to see.
  const awaited = outage instanceof StorageError ? "bucket" : "disk";
  const isUnauthenticated = callerOf(request.raw).identity?.grants.length === 0;
  const details = isUnauthenticated ? "" : `: ${outage.message}`;
  const message = `the server is waiting for its ${awaited}${details}`;
  void reply.header("Retry-After", String(deps.retryAfterMs / 1000));
  const type = request.headers["content-type"] ?? "";
  if (!type.startsWith("application/grpc"))
    return sendPlainError(reply, { status: 503, code: Code.Unavailable, message });
  const status = { "grpc-status": String(Code.Unavailable), "grpc-message": encodeURIComponent(message) };
  return reply.type(type).headers(status).send();
}

/**
 * Parses the `scope` parameter of a readiness request. `?scope=process` checks only the process
 * itself, while the default also checks its dependencies.
 */
function scopeOf(request: FastifyRequest): ReadinessScope {
  const { scope = "all" } = request.query as { scope?: unknown };
  if (scope === "all" || scope === "process") return scope;
  throw new InvalidArgumentError(`scope must be all or process: got=${shorten(String(scope))}`);
}

/**
 * Sends the response to a readiness probe. By default, the body is plain text that either says
 * `ready` or describes the first failed check. A client that asks for details gets all results as
 * JSON.
 */
function sendReadiness(
  request: FastifyRequest,
  reply: FastifyReply,
  results: readonly CheckResult[],
): FastifyReply {
  const failed = results.find((result) => !result.ready);
  reply.code(failed === undefined ? 200 : 503).header("X-Content-Type-Options", "nosniff");
  // Reasons contain paths and addresses, which are only for operators.
  const isOperator = callerOf(request.raw).may("monitor");
  if (wantsDetails(request))
    return reply.send({ ready: failed === undefined, ...(isOperator && { checks: results }) });
  const text =
    failed === undefined
      ? "ready"
      : isOperator
        ? `${failed.name} not ready: ${failed.reason ?? ""}`
        : "not ready";
  return reply.type(TEXT).send(`${text}\n`);
}

function wantsDetails(request: FastifyRequest): boolean {
  const query = request.query as Readonly<Record<string, unknown>>;
  return "verbose" in query || (request.headers.accept ?? "").includes("application/json");
}
