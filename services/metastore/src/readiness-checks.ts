import type { ReadinessCheck } from "@hearth/server";

import type { MetastoreService } from "./service.ts";

/** Returns the checks that a metastore node adds to the readiness of its process. */
export function metastoreReadinessChecks(
  metastore: Pick<
    MetastoreService,
    "diskProblem" | "isCutOffFromDisk" | "readinessProblem" | "waitsForPeers"
  >,
): ReadinessCheck[] {
  return [
    // If other nodes are to blame, the process counts as ready, so that a rollout reaches them.
    {
      name: "metastore node",
      covers: "process",
      check: () => (metastore.waitsForPeers ? undefined : metastore.readinessProblem()),
    },
    {
      name: "metastore's disk",
      covers: "storage",
      check: async () => (await metastore.diskProblem({ writesTestFile: true }))?.report,
    },
    {
      name: "metastore group",
      covers: "others",
      check() {
        if (metastore.isCutOffFromDisk) return "its disk failed; it restarts once the disk works again";
        return metastore.waitsForPeers ? metastore.readinessProblem() : undefined;
      },
    },
  ];
}
