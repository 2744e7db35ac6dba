import type { FastifyInstance } from "fastify";

import { sendPage } from "../html/page-responses.ts";
import { renderPage } from "../html/page-frame.ts";
import { OPERATOR_LINKS } from "./operator-links.ts";

/**
 * Serves the admin server's home page at `/`, and also at `/admin` for compatibility with
 * Pyroscope.
 */
export function registerAdminHome(app: FastifyInstance): void {
  const page = renderPage({ title: "Operator pages", body: `<p>${OPERATOR_LINKS}.</p>` });
  for (const path of ["/", "/admin"]) app.get(path, (_, reply) => sendPage(reply, page));
}
