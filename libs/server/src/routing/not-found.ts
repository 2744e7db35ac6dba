import { Code } from "@connectrpc/connect";
import { rejection, type Rejection } from "@hearth/errors";
import type { FastifyInstance, FastifyReply } from "fastify";

import { noteFailure } from "../observation/observed-requests.ts";

/**
 * Records which HTTP methods each route accepts, so that we can distinguish a wrong method (405)
 * from an unknown path (404).
 */
export class RouteTable {
  readonly #routes: { readonly segments: readonly string[]; readonly methods: readonly string[] }[] = [];

  add(url: string, methods: string | readonly string[]): void {
    this.#routes.push({ segments: url.split("/"), methods: [methods].flat() });
  }

  /**
   * Returns the distinct HTTP methods of all routes that match `path`. The list is empty if the
   * path is unknown.
   */
  methodsOf(path: string): string[] {
    const segments = path.split("/");
    const matching = this.#routes.filter((route) => matches(route.segments, segments));
    return [...new Set(matching.flatMap((route) => route.methods))];
  }
}

/**
 * Returns whether a path matches a route pattern. As in Fastify, `:name` matches any single
 * segment, and a trailing `*` matches the rest of the path.
 */
function matches(pattern: readonly string[], segments: readonly string[]): boolean {
  const open = pattern.at(-1) === "*";
  if (open ? segments.length < pattern.length : segments.length !== pattern.length) return false;
  return pattern.every((part, index) => part === segments[index] || part.startsWith(":") || part === "*");
}

/**
 * Installs the handler for requests that match no route. If the path exists but the method is
 * wrong, the handler responds with 405 and an `Allow` header. Otherwise it responds with 404. Both
 * responses are plain text.
 */
export function handleUnrouted(app: FastifyInstance): void {
  const table = new RouteTable();
  app.addHook("onRoute", (route) => table.add(route.url, route.method));
  app.setNotFoundHandler((request, reply) => {
    const methods = table.methodsOf(request.url.split("?", 1)[0]!);
    return methods.length === 0
      ? sendText(reply, 404, "404 page not found")
      : methodNotAllowed(reply, methods);
  });
}

/** Responds with status 405 and lists the allowed methods. */
export function methodNotAllowed(reply: FastifyReply, allowed: readonly string[]): FastifyReply {
  const methods = allowed.join(", ");
  reply.header("Allow", methods);
  const problem = `method ${reply.request.method} is not allowed for this path`;
  return sendText(
    reply,
    405,
    rejection({ reason: "invalid_request", problem, separator: ": ", remedy: `use ${methods}` }),
  );
}

/**
 * Sends a plain-text error response for a request that is rejected before it reaches a route or RPC
 * handler.
 */
export function sendText(reply: FastifyReply, status: number, what: string | Rejection): FastifyReply {
  const failure = typeof what === "string" ? { message: what } : { message: what.message, rejection: what };
  noteFailure(reply.request.raw, { code: Code.InvalidArgument, ...failure });
  return reply
    .code(status)
    .header("X-Content-Type-Options", "nosniff")
    .type("text/plain; charset=utf-8")
    .send(`${failure.message}\n`);
}
