/** Sends the UI's pages, and reads the forms that they post. */
import { readBody } from "@hearth/server";
import { CONTENT_SECURITY_POLICY, type OperatorPage, renderOperatorPage } from "@hearth/ui";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

const MAX_FORM_BYTES = 4096;

/** Lets the routes in `scope` accept HTML forms, which {@link formOf} then returns. */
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
export function sendHtml(reply: FastifyReply, page: string): FastifyReply {
  return reply
    .type("text/html; charset=utf-8")
    .header("Content-Security-Policy", CONTENT_SECURITY_POLICY)
    .header("Referrer-Policy", "same-origin")
    .header("X-Content-Type-Options", "nosniff")
    .send(page);
}

/** @param root - the relative URL of the server's root, such as `../` for a nested page. */
export function sendPage(reply: FastifyReply, page: OperatorPage, root = "./"): FastifyReply {
  return sendHtml(reply, renderOperatorPage(page, root));
}

export function wantsJson({ headers }: FastifyRequest): boolean {
  return (headers.accept ?? "").includes("application/json");
}

export function queryOf({ url }: { readonly url: string }): URLSearchParams {
  return new URLSearchParams(url.includes("?") ? url.slice(url.indexOf("?")) : "");
}
