import { resolve } from "node:path";
import {
  commandLine,
  defineSettings,
  setting,
  shellWord,
  sourceSettings,
  type Setting,
} from "@hearth/config";
import { FailedPreconditionError } from "@hearth/errors";
import type { RunningServer } from "@hearth/server/maintenance";
import { runRecover } from "@hearth/standalone/commands/recover-metastore";
import type { HearthSettings } from "@hearth/standalone/settings";
import type { Command } from "../command.ts";
import { commandSchemas } from "../settings/command-settings.ts";
import { helpOf, settingsCommand } from "../settings/settings-command.ts";

const recoverySettings = defineSettings("Recovery", {
  acceptDataLoss: setting.bool({
    flag: "accept-data-loss",
    yaml: false,
    default: false,
    doc: "Perform the recovery. Without this flag, the command only shows what it would do.",
  }),
});

/**
 * The settings of `recover-metastore`. Besides `-accept-data-loss`, the command accepts every
 * server setting, so it can be run with the same flags and configuration file as the server.
 */
export const recoverSchemas = { ...commandSchemas, recovery: recoverySettings };

const INTRODUCTION = `Usage of recover-metastore:
Use this command if a majority of the metastore's nodes is lost for good. It turns one remaining node, which must be stopped,
into the only member of a new group that continues from the end of its log. Anything that only the lost nodes had is lost.
Without --accept-data-loss, nothing is changed.

  ${commandLine("recover-metastore")} -metastore.raft.dir=DIR -metastore.raft.snapshots-dir=DIR -metastore.raft.server-id=H:P

Exit codes: 0 recovered, 1 refused or failed (with the reason), 2 nothing changed or invalid settings.

The command accepts all flags of the server. The relevant ones are:
`;

/** Restarts a metastore group from a single surviving node. */
export const run: Command = settingsCommand({
  schemas: recoverSchemas,
  helpText: recoverHelpText,
  stopMessage: "stopped; nothing was changed",
  async run({ metastore, recovery }, { server, host, stop }) {
    if (server) throw new FailedPreconditionError(stopFirstText(server, metastore));
    return await runRecover({ metastore, acceptDataLoss: recovery.acceptDataLoss }, host.stdout, stop);
  },
});

export function recoverHelpText(): string {
  const { raftDir, snapshotsDir, serverId, bootstrapPeers } = commandSchemas.metastore.fields;
  const shown: readonly Setting<unknown>[] = [
    recoverySettings.fields.acceptDataLoss,
    sourceSettings.fields.configFile,
    raftDir,
    snapshotsDir,
    serverId,
    bootstrapPeers,
  ];
  return `${INTRODUCTION}${shown.map(helpOf).join("")}`;
}

/** A stopped server cannot be asked for its settings, so we print those that matter. */
function stopFirstText(
  { pid, raftDir, workingDirectory }: RunningServer,
  { snapshotsDir, serverId, bootstrapPeers }: HearthSettings["metastore"],
): string {
  const flags = [
    `-metastore.raft.dir=${raftDir}`,
    ...(snapshotsDir === ""
      ? []
      : [`-metastore.raft.snapshots-dir=${resolve(workingDirectory, snapshotsDir)}`]),
    `-metastore.raft.server-id=${serverId}`,
    ...(bootstrapPeers.length === 0 ? [] : [`-metastore.raft.bootstrap-peers=${bootstrapPeers.join(",")}`]),
  ];
  const command = commandLine("recover-metastore", ...flags.map(shellWord));
  return `the server with the process ID ${pid} is still running, so nothing was changed. Stop it, then run this where its directories are:\n  ${command}`;
}
