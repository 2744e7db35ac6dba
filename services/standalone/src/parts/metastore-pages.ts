import type { Routes } from "@hearth/server";

import { compactionRoutes } from "../../../console/src/compaction-page/compaction-routes.ts";
import { metastoreNodesRoutes } from "../../../console/src/metastore-pages.ts";
import type { ProcessContext } from "../process-context.ts";

/**
 * Returns the routes of the operator pages for metastore nodes, compaction and retention. If this
 * process runs a metastore, start the metastore before calling this function.
 */
export async function metastorePages(context: ProcessContext): Promise<readonly Routes[]> {
  const metastore = await context.transportTo("metastore", context.settings.addresses.metastore);
  return [await metastoreNodesRoutes(context), compactionRoutes(metastore)];
}
