import {
  commandLine,
  defineSettings,
  setting,
  sourceSettings,
  type AllSettings,
  type Setting,
} from "@hearth/config";
import { metastoreSettings } from "@hearth/metastore";
import { helpOf } from "../command.ts";
import { commandSchemas } from "../maintenance/command-settings.ts";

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

export type RecoverSettings = AllSettings<typeof recoverSchemas>;

const INTRODUCTION = `Usage of recover-metastore:
Use this command if a majority of the metastore's nodes is lost for good. It turns one remaining node, which must be stopped,
into the only member of a new group that continues from the end of its log. Anything that only the lost nodes had is lost.
Without --accept-data-loss, nothing is changed.

  ${commandLine("recover-metastore")} -metastore.raft.dir=DIR -metastore.raft.snapshots-dir=DIR -metastore.raft.server-id=H:P

Exit codes: 0 recovered, 1 refused or failed (with the reason), 2 nothing changed or invalid settings.

The command accepts all flags of the server. The relevant ones are:
`;

export function recoverHelpText(): string {
  const { raftDir, snapshotsDir, serverId, bootstrapPeers } = metastoreSettings.fields;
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
