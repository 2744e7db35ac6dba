import type { Code } from "@hearth/errors";
import { httpStatusOf } from "@hearth/rpc";
import { callerOf, readBody, sendPlainError } from "@hearth/server";
import { CONTENT_SECURITY_POLICY } from "@hearth/ui";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import { renderErrorPage } from "./page-frame.ts";

const MAX_FORM_BYTES = 4096;

/**
 * Lets the routes in `scope` accept HTML form submissions, which are parsed into {@link
 * URLSearchParams}.
 */
export function acceptForms(scope: FastifyInstance): void {
  scope.addContentTypeParser("application/x-www-form-urlencoded", async ({ raw }: FastifyRequest) => {
    const body = await readBody(raw, MAX_FORM_BYTES, () => new FormTooLargeError());
    return new URLSearchParams(new TextDecoder().decode(body));
  });
}

class FormTooLargeError extends Error {
  override readonly name = "FormTooLargeError";
  readonly statusCode = 413;

  constructor() {
    super(`the form exceeds the limit of ${MAX_FORM_BYTES} bytes; shorten its fields`);
  }
}

/** Returns the submitted form fields. The result is empty if the request body is not a form. */
export function formOf({ body }: FastifyRequest): URLSearchParams {
  return body instanceof URLSearchParams ? body : new URLSearchParams();
}

/** Sends an HTML page with headers that prevent it from being embedded in a frame. */
export function sendPage(reply: FastifyReply, page: string): FastifyReply {
  return reply
    .type("text/html; charset=utf-8")
    .header("Content-Security-Policy", CONTENT_SECURITY_POLICY)
    .header("X-Content-Type-Options", "nosniff")
    .send(page);
}

export function sendJson(reply: FastifyReply, value: unknown): FastifyReply {
  return reply.type("application/json").send(value);
}

export function wantsJson({ headers }: FastifyRequest): boolean {
  return (headers.accept ?? "").includes("application/json");
}

/** Returns whether a page should have the forms that change the cluster. */
export function mayOperate({ raw }: FastifyRequest): boolean {
  return callerOf(raw).may("operate");
}

export interface PageRejection {
  readonly code: Code;
  readonly reason: string;
  /** Relative link to the page that the request came from. */
  readonly back: string;
}

/** Sends an error response, as JSON if the client accepts JSON and as an HTML page otherwise. */
export function reject(
  request: FastifyRequest,
  reply: FastifyReply,
  { code, reason, back }: PageRejection,
): FastifyReply {
  const status = httpStatusOf(code);
  if (wantsJson(request)) return sendPlainError(reply, { status, code, message: reason });
  return sendPage(reply.code(status), renderErrorPage({ reason, back }));
}
