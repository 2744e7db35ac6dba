/**
 * A server loads this module with `--import`. For each port that it opens, the module writes the
 * routes to `<port>.json` in the folder that `ROUTES_FOLDER` names.
 */
import { subscribe } from "node:diagnostics_channel";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import type { FastifyInstance } from "fastify";

subscribe("fastify.initialization", (message) => {
  const { fastify } = message as { fastify: FastifyInstance };
  const routes: string[] = [];
  fastify.addHook("onRoute", ({ method, url }) => {
    // Connect registers each RPC for all HTTP methods, and Fastify adds HEAD to each GET.
    if (method !== "HEAD") routes.push(`${Array.isArray(method) ? "POST" : method} ${url}`);
  });
  fastify.server.once("listening", () => {
    const { port } = fastify.server.address() as { port: number };
    writeFileSync(join(process.env["ROUTES_FOLDER"] ?? "", `${port}.json`), JSON.stringify(routes));
  });
});
