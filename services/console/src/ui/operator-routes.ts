import { needs } from "@hearth/server";
import type { FastifyInstance } from "fastify";

import { renderPage } from "../html/page-frame.ts";
import { sendPage } from "../html/page-responses.ts";

const LINKS = `<p>This process: <a href="ready?verbose">readiness</a>, <a href="metrics">metrics</a>, <a href="api/v1/status/config">settings</a>, <a href="api/v1/status/buildinfo">version</a>.</p>`;

/**
 * Serves the start page for operators.
 *
 * @param hasCluster - whether this process serves `hearth.v1.ClusterService`.
 */
export function registerAdminHome(
  app: FastifyInstance,
  { paths, hasCluster }: { readonly paths: readonly string[]; readonly hasCluster: boolean },
): void {
  const page = renderPage({ title: "Status", body: LINKS, ...(hasCluster && { component: "cluster" }) });
  for (const path of paths) app.get(path, needs("monitor"), (_, reply) => sendPage(reply, page));
}

export function registerDeletionsPage(app: FastifyInstance): void {
  const body = "<p>Deleted profiles disappear from queries at once, and from the bucket later.</p>";
  const page = renderPage({ title: "Deletions", body, component: "deletions" });
  app.get("/deletions", needs("delete"), (_, reply) => sendPage(reply, page));
}
