import { needs } from "@hearth/server";
import type { FastifyInstance } from "fastify";

import { mayOperate, sendJson, sendPage, wantsJson } from "../html/page-responses.ts";
import { type DamagedBlock, damageReport, renderDamagedBlocks } from "./damaged-blocks-page.ts";

/**
 * Registers the route for the page that lists damaged blocks.
 *
 * @param list - returns the damaged blocks found by this process's queries.
 */
export function registerDamagedBlocksRoute(app: FastifyInstance, list: () => readonly DamagedBlock[]): void {
  app.get("/damaged-blocks", needs("monitor"), (request, reply) => {
    const reports = list().map(damageReport);
    return wantsJson(request)
      ? sendJson(reply, { blocks: reports })
      : sendPage(reply, renderDamagedBlocks(reports, { hasForms: mayOperate(request) }));
  });
}
