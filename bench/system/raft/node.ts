/**
 * A process that runs one node of a Raft group for the benchmark. It uses the real log, disk and
 * transport, but its state machine only counts the applied commands. The parent process controls
 * the node over IPC.
 */
import { monitorEventLoopDelay } from "node:perf_hooks";
import { join } from "node:path";

import { openLevelStore } from "@hearth/raft-node";
import { requestMetrics } from "@hearth/rpc";
import { systemClock, systemRandom } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";

import { openDirectory } from "../../../libs/raft-node/src/disk/directory.ts";
import { RaftGroup } from "../../../libs/raft-node/src/group/raft-group.ts";
import { SnapshotStore } from "../../../libs/raft-node/src/replicated-log/snapshot-store.ts";
import { runLoad, type Load, type LoadResult } from "./load.ts";

export interface NodeSettings {
  readonly dir: string;
  readonly name: string;
  /** The names of all nodes in the group, including this node. A single-node group is allowed. */
  readonly peers: readonly string[];
}

export type Command =
  | { readonly type: "load"; readonly load: Load }
  | { readonly type: "status" }
  | { readonly type: "close" };

export type Report =
  | { readonly type: "open" }
  | { readonly type: "load"; readonly result: LoadResult }
  | { readonly type: "status"; readonly role: string; readonly term: number };

const settings = JSON.parse(process.argv[2] ?? "{}") as NodeSettings;
let batches = 0;
const group = await openGroup(settings);

process.on("message", (command: Command) => {
  void execute(command);
});
report({ type: "open" });

async function execute(command: Command): Promise<void> {
  switch (command.type) {
    case "load": {
      const delay = monitorEventLoopDelay({ resolution: 1 });
      delay.enable();
      const batchesBefore = batches;
      const result = await runLoad(group.log, command.load);
      // Each batch causes two syncs: one for the log and one for the hard state.
      const syncs = 2 * (batches - batchesBefore);
      report({
        type: "load",
        result: { ...result, syncs, eventLoopDelayP99Ms: delay.percentile(99) / 1e6 },
      });
      return;
    }
    case "status": {
      const { role, term } = group.log.status();
      report({ type: "status", role, term });
      return;
    }
    case "close":
      await group[Symbol.asyncDispose]();
      process.disconnect();
  }
}

async function openGroup({ dir, name, peers }: NodeSettings): Promise<RaftGroup<number>> {
  const directory = await openDirectory(join(dir, "raft"));
  const snapshotsDirectory = await openDirectory(join(dir, "snapshots"));
  let applied = 0;
  const opened = new RaftGroup<number>(
    {
      services: () => [],
      directory,
      snapshotsDirectory,
      openKv: () => openLevelStore(join(dir, "raft", "log")),
      snapshots: new SnapshotStore({ directory: snapshotsDirectory, clock: systemClock }),
      stateMachine: {
        apply: () => ({ type: "applied", result: ++applied }),
        digest: () => "",
        capture: () => [],
        restore: () => ({ add() {}, finish() {} }),
      },
      clock: systemClock,
      random: systemRandom,
      logger: noopLogger,
      requestMetrics: requestMetrics(new MetricRegistry()),
      observer: { onProblem: fail, onWrite: () => void batches++, onApply() {}, onSnapshot() {} },
      transportObserver: { onFrame() {}, onDropped() {}, onRejected() {} },
      versions: { oldest: 1, newest: 1 },
      onVerdict() {},
      onFailure: fail,
    },
    {
      clusterName: "bench",
      nodeName: name,
      initialPeers: peers,
      listen: peers.length > 1 ? { host: "127.0.0.1", port: Number(name.split(":")[1]) } : undefined,
      tls: undefined,
      trailingEntries: 10_000,
      retainedSnapshots: 1,
      snapshotCompression: "none",
      snapshotBytesPerSecond: Infinity,
    },
  );
  await opened.start(new AbortController().signal);
  return opened;
}

function report(message: Report): void {
  process.send?.(message);
}

function fail(...what: unknown[]): void {
  throw new Error(`benchmark node failed: ${what.map(String).join(" ")}`);
}
