import type { TLSSocket } from "node:tls";

import { stringifySetCookie } from "cookie";
import type { FastifyReply, FastifyRequest } from "fastify";

/** Browsers drop a cookie of more than 4096 bytes. This leaves room for its name and attributes. */
export const MAX_COOKIE_VALUE_BYTES = 3900;

export interface Cookie {
  readonly name: string;
  readonly value: string;
  /** A lifetime of 0 removes the cookie. */
  readonly lifetimeMs: number;
  /** Forces `Secure`, for when the browser's address is known to begin with https. */
  readonly isSecure?: boolean;
  /**
   * By default, the browser limits the cookie to the folder of the request's URL. All routes that
   * set cookies are at the top level, so that folder is Hearth's root, whatever a proxy has added.
   */
  readonly path?: string;
}

export function setCookie(reply: FastifyReply, { lifetimeMs, isSecure, ...cookie }: Cookie): void {
  const header = stringifySetCookie({
    ...cookie,
    maxAge: lifetimeMs / 1000,
    httpOnly: true,
    sameSite: "lax",
    secure: isSecure === true || usesHttps(reply.request),
  });
  void reply.header("set-cookie", header);
}

/**
 * We believe these headers from anybody, because a client that lies affects only its own cookie.
 */
function usesHttps({ raw, headers }: FastifyRequest): boolean {
  return (
    (raw.socket as Partial<TLSSocket>).encrypted === true ||
    (headers.origin ?? "").startsWith("https:") ||
    /^https/iu.test(String(headers["x-forwarded-proto"])) ||
    /proto="?https/iu.test(headers.forwarded ?? "")
  );
}
