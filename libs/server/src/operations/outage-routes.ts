import { Code, type DiskError } from "@hearth/errors";
import { StorageError } from "@hearth/object-store";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import { callerOf } from "../access/callers.ts";
import { needs } from "../access/route-roles.ts";
import { sendPlainError } from "../routing/plain-errors.ts";

/** A failure that keeps a process from starting, but that may pass. */
export type Outage = DiskError | StorageError;

export interface OutageDeps {
  readonly outage: () => Outage;
  readonly retryAfterMs: number;
}

/** Tells health probes, users and agents on every path why the server is unable to start. */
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
