import type { Client } from "@connectrpc/connect";
import type { IndexService, RebuildIndexResponse } from "@hearth/proto/hearth/metastore/v1";

let requestCount = 0;

/** Asks a metastore for a rebuild, and waits for its end. */
export async function requestRebuild(index: Client<typeof IndexService>): Promise<RebuildIndexResponse> {
  const requestId = String(++requestCount);
  for (;;) {
    const report = await index.rebuildIndex({ requestId });
    if (report.isDone) return report;
  }
}
