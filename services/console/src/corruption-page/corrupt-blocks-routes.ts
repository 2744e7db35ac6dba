import { needs } from "@hearth/server";
import type { FastifyInstance } from "fastify";

import { mayOperate, sendJson, sendPage, wantsJson } from "../html/page-responses.ts";
import { type CorruptBlock, corruptBlockReport, renderCorruptBlocks } from "./corrupt-blocks-page.ts";

/**
 * Registers the route for the page that lists corrupt blocks.
 *
 * @param list - returns the corrupt blocks found by this process's queries.
 */
export function registerCorruptBlocksRoute(app: FastifyInstance, list: () => readonly CorruptBlock[]): void {
  app.get("/corrupt-blocks", needs("monitor"), (request, reply) => {
    const reports = list().map(corruptBlockReport);
    return wantsJson(request)
      ? sendJson(reply, { blocks: reports })
      : sendPage(reply, renderCorruptBlocks(reports, { hasForms: mayOperate(request) }));
  });
}
