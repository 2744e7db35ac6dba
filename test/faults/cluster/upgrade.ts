import { join } from "node:path";

import { BLOCK_FORMATS } from "@hearth/block";
import { systemClock } from "@hearth/runtime";

import type { Component } from "../durability/components.ts";
import { runProgram } from "../../support/commands.ts";
import { waitUntil } from "../../support/wait-until.ts";
import { type Cluster, metricOf } from "./cluster.ts";
import { type Disruption, restartEach } from "./disruptions.ts";

/** The worst order for an upgrade: those who write blocks come before those who read them. */
const WRITERS_FIRST: readonly Component[] = ["distributor", "segment-writer", "metastore", "query-frontend"];
const READERS: readonly Component[] = ["compaction-worker", "query-backend"];
/**
 * Longer than a metastore node needs to hear all heartbeats, and than a segment waits for a merge.
 */
const MIXED_MS = 70_000;

/** The steps that upgrade a cluster that was started from another build. */
export const upgradeSteps: readonly Disruption[] = [
  ...WRITERS_FIRST.map(upgradeEach),
  { name: "write for old readers", isGraceful: true, run: () => systemClock.sleep(MIXED_MS) },
  ...READERS.map(upgradeEach),
  { name: "change to the newest block format", isGraceful: true, run: waitForNewestFormat },
];

/** Bundles the sources of the version to upgrade from, and returns its entry point. */
export async function buildEarlier(sources: string): Promise<string> {
  await runProgram("node", [join(sources, "scripts", "ensure-installed.mjs")]);
  await runProgram("node", [join(sources, "deploy", "image", "bundle.mjs")]);
  return join(sources, "dist", "start.js");
}

function upgradeEach(component: Component): Disruption {
  return {
    name: `upgrade each ${component}`,
    isGraceful: true,
    run: (cluster) => restartEach(cluster, component),
  };
}

async function waitForNewestFormat(cluster: Cluster): Promise<void> {
  // A writer that gets no pushes never hears of the new format, so one is enough.
  const isInUse = async (): Promise<boolean> => {
    const formats = cluster
      .members("segment-writer")
      .map((writer) => metricOf(writer, "pyroscope_segment_writer_block_format"));
    return (await Promise.all(formats)).includes(BLOCK_FORMATS.newest);
  };
  await waitUntil(isInUse, {
    what: () => "a segment writer to use the newest block format",
    timeoutMs: 30_000,
  });
}
