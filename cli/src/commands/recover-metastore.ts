import { resolve } from "node:path";
import { commandLine, defineSettings, setting, shellWord, sourceSettings } from "@hearth/config";
import { FailedPreconditionError } from "@hearth/errors";
import type { RunningServer } from "@hearth/server/maintenance";
import { runRecover } from "@hearth/standalone/commands/recover-metastore";
import type { HearthSettings } from "@hearth/standalone/settings";
import { EXIT } from "../command.ts";
import { commandSchemas } from "../settings/command-settings.ts";
import { settingsCommand } from "../settings/settings-command.ts";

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

const NODE_SETTINGS = (["raftDir", "snapshotsDir", "serverId", "bootstrapPeers"] as const).map(
  (name) => commandSchemas.metastore.fields[name],
);

export const run = settingsCommand({
  description:
    "Use this command if a majority of the metastore's nodes is lost for good. It turns one remaining node, which must be stopped, into the only member of a new group that continues from the end of its log. Anything that only the lost nodes had is lost. Without --accept-data-loss, nothing is changed.",
  schemas: recoverSchemas,
  relevant: [recoverySettings.fields.acceptDataLoss, sourceSettings.fields.configFile, ...NODE_SETTINGS],
  examples: [
    "recover-metastore -config.file=server.yaml",
    "recover-metastore -config.file=server.yaml --accept-data-loss",
  ],
  notes: ["Exit codes: 0 recovered, 2 nothing was changed or the settings are invalid, 3 refused or failed."],
  stopMessage: "stopped; nothing was changed",
  async run({ metastore, recovery }, { server, terminal, stop }) {
    if (server) throw new FailedPreconditionError(stopFirstText(server, metastore));
    const outcome = await runRecover(
      { metastore, acceptDataLoss: recovery.acceptDataLoss },
      terminal.lines,
      stop,
    );
    terminal.result({ outcome });
    return outcome === "recovered" ? EXIT.success : EXIT.usage;
  },
});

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
