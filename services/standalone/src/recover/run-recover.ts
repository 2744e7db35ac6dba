import { resolve } from "node:path";
import { commandLine } from "@hearth/config";
import { FailedPreconditionError } from "@hearth/errors";
import { outcomeText, recoverMetastore, recoveryExitCode, stepText } from "@hearth/metastore";
import { systemClock } from "@hearth/runtime";
import type { LogSink } from "@hearth/telemetry";
import type { RunningServer } from "../maintenance/find-server.ts";
import type { RecoverSettings } from "./recover-settings.ts";

/**
 * Recovers the metastore from its configured data directories, and prints the outcome.
 *
 * @returns the exit code.
 * @throws {FailedPreconditionError} if the metastore cannot be recovered.
 * @throws {KvLockedError} if a server that was not found is using the directories.
 */
export async function runRecover(
  { metastore, recovery }: RecoverSettings,
  server: RunningServer | undefined,
  stdout: LogSink,
  signal: AbortSignal,
): Promise<0 | 2> {
  if (server) throw new FailedPreconditionError(stopFirstText(server, metastore));
  const deps = {
    clock: systemClock,
    onStep: (step: Parameters<typeof stepText>[0]): void => void stdout.write(stepText(step)),
  };
  const outcome = await recoverMetastore(deps, metastore, recovery.acceptDataLoss, signal);
  stdout.write(outcomeText(outcome));
  return recoveryExitCode(outcome);
}

/** A stopped server cannot be asked for its settings, so we print those that matter. */
function stopFirstText(
  { pid, raftDir, workingDirectory }: RunningServer,
  { snapshotsDir, serverId, bootstrapPeers }: RecoverSettings["metastore"],
): string {
  const flags = [
    `-metastore.raft.dir=${raftDir}`,
    ...(snapshotsDir === ""
      ? []
      : [`-metastore.raft.snapshots-dir=${resolve(workingDirectory, snapshotsDir)}`]),
    `-metastore.raft.server-id=${serverId}`,
    ...(bootstrapPeers.length === 0 ? [] : [`-metastore.raft.bootstrap-peers=${bootstrapPeers.join(",")}`]),
  ];
  const command = commandLine("recover-metastore", ...flags.map(quoted));
  return `the server with the process ID ${pid} is still running, so nothing was changed. Stop it, then run this where its directories are:\n  ${command}`;
}

function quoted(word: string): string {
  return /^[\w=/.,:-]+$/u.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}
