import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { Cluster } from "../../../test/faults/cluster/cluster.ts";
import type { Component } from "../../../test/faults/durability/components.ts";
import { goldenFlags, ServerProcess } from "../../../test/support/server-process.ts";
import type { SlowBucket } from "../../../test/support/slow-bucket.ts";
import { stablePorts } from "../../../test/support/stable-ports.ts";
import type { SlowBucketOptions } from "./options.ts";

/** Additional settings, which a process reads when it starts. */
export interface Tuning {
  readonly flags?: readonly string[];
  readonly levels?: readonly object[];
}

/** A cluster or a single process on a slow bucket. Its public ports survive restarts. */
export interface Installation extends AsyncDisposable {
  processOf(component: Component): ServerProcess;
  /** Kills the processes of some components, and starts them with other settings. */
  restart(components: readonly Component[], tuning: Tuning): Promise<void>;
}

export async function startInstallation(
  { dir, bucket }: { dir: string; bucket: SlowBucket },
  { writerCount, checkout, flags }: SlowBucketOptions,
  firstTuning: Tuning,
): Promise<Installation> {
  const build = join(checkout, "scripts", "start.mjs");
  // Otherwise, every process would bundle a changed checkout for itself.
  await promisify(execFile)(process.execPath, [build, "--version"]);
  let tuning = firstTuning;
  function optionsOf(client: string): { build: string; flags: string[] } {
    const file = join(dir, `${client}.yaml`);
    // Merged objects are removed early, so that a short run also pays for the checks before that.
    writeFileSync(file, JSON.stringify({ metastore: { cleanupdelay: "20s", levels: tuning.levels } }));
    const common = [
      ...goldenFlags,
      "-querier.series-as-pyroscope=false",
      "-compaction-worker.start-delay=0s",
    ];
    return {
      build,
      flags: [
        ...common,
        ...bucket.flagsFor(client),
        `-config.file=${file}`,
        ...flags,
        ...(tuning.flags ?? []),
      ],
    };
  }
  if (writerCount === 0) {
    const [http = 0, rpc = 0] = await stablePorts(2);
    const start = (): Promise<ServerProcess> =>
      ServerProcess.start({ dir, ports: { http, rpc }, ...optionsOf("all") });
    let server = await start();
    return {
      processOf: () => server,
      async restart(_, next) {
        tuning = next;
        await server.kill("SIGTERM");
        server = await start();
      },
      [Symbol.asyncDispose]: () => server.kill("SIGKILL"),
    };
  }
  const sizes = { metastore: 3, "segment-writer": writerCount };
  const cluster = await Cluster.start({ dir, sizes, flags: [], optionsOf });
  return {
    processOf: (component) => cluster.members(component)[0]!,
    async restart(components, next) {
      tuning = next;
      // A frontend starts after its backend, so that it finds the new address at once.
      for (const component of components)
        await Promise.all(cluster.members(component).map((_, i) => cluster.restart(component, i, "SIGKILL")));
    },
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  };
}
