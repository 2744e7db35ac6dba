import {
  commandLine,
  defineSettings,
  loggingSettings,
  setting,
  sourceSettings,
  type Setting,
} from "@hearth/config";
import { FailedPreconditionError } from "@hearth/errors";
import type { RunningServer } from "@hearth/server/maintenance";
import { runRebuild } from "@hearth/standalone/commands/rebuild-index";
import type { HearthSettings } from "@hearth/standalone/settings";
import type { Command } from "../command.ts";
import { bucketIdentity } from "../settings/choose-server.ts";
import { commandSchemas } from "../settings/command-settings.ts";
import { helpOf, settingsCommand } from "../settings/settings-command.ts";

/**
 * The settings of `rebuild-index`. The command accepts every server setting, so it can be run with
 * the same flags and configuration file as the server. Only two defaults differ from the server's:
 * the metastore address and the log level.
 */
export const rebuildSchemas = {
  ...commandSchemas,
  rebuild: defineSettings("Rebuild", {
    afterRestore: setting.bool({
      flag: "after-restore",
      default: false,
      doc: "Also remove blocks from the index whose objects are missing. Use it after restoring a backup.",
    }),
  }),
  addresses: defineSettings("Addresses", {
    ...commandSchemas.addresses.fields,
    metastore: setting.string({
      flag: "metastore.address",
      default: "",
      doc: "Address of the metastore that registers the blocks: host:port, several separated by commas, or dns:///host:port. If empty, the command uses the server that runs on this machine, or else opens the metastore's directories itself.",
    }),
  }),
  logging: defineSettings("Logging", {
    ...loggingSettings.fields,
    level: setting.choice({
      flag: "log.level",
      yaml: "server.log_level",
      oneOf: ["debug", "info", "warn", "error"],
      default: "warn",
      doc: "Minimum severity of log messages on standard error: debug, info, warn or error.",
    }),
  }),
};

const INTRODUCTION = `Usage of rebuild-index:
Registers the blocks of a bucket with a metastore, using the metadata inside each block. It skips blocks that were
compacted into others, and outputs of unfinished compactions. You can run it at any time, and stop it with Ctrl-C.
It never takes the bucket from another metastore that is still running.

  ${commandLine("rebuild-index")}
      if the server runs on this machine
  ${commandLine("rebuild-index", "-storage.filesystem.dir=DIR", "-metastore.raft.dir=DIR")}
      if no server is running
  ${commandLine("rebuild-index", "-storage.filesystem.dir=DIR", "-metastore.address=H:P")}
      if the metastore runs elsewhere

Exit codes: 0 all blocks registered, 1 some not registered (each one is named), 2 invalid settings.

The command accepts all flags of the server. The relevant ones are:
`;

/** Registers every block in the bucket with the metastore. */
export const run: Command = settingsCommand({
  schemas: rebuildSchemas,
  helpText: rebuildHelpText,
  stopMessage: "stopped; run the command again to continue",
  async run(settings, { server, given, host, stop }) {
    if (server) expectFitting({ settings, given }, server);
    // The server's own -metastore.address may be unused, so only an address given to us counts.
    const address = (server ? given : settings).addresses.metastore;
    const removesMissing = settings.rebuild.afterRestore;
    return await runRebuild({ settings, address, server, removesMissing }, host, stop);
  },
});

export function rebuildHelpText(): string {
  const { storage, addresses, metastore, logging } = rebuildSchemas;
  const shown: readonly Setting<unknown>[] = [
    commandSchemas.maintenance.fields.serverPid,
    sourceSettings.fields.configFile,
    ...Object.values(storage.fields).filter(({ isCommon }) => isCommon),
    addresses.fields.metastore,
    commandSchemas.auth.fields.secretFile,
    metastore.fields.raftDir,
    metastore.fields.snapshotsDir,
    metastore.fields.serverId,
    rebuildSchemas.rebuild.fields.afterRestore,
    logging.fields.level,
  ];
  return `${INTRODUCTION}${shown.map(helpOf).join("")}`;
}

/** Refuses flags that a running server cannot honor. */
function expectFitting(
  { settings, given }: { readonly settings: HearthSettings; readonly given: HearthSettings },
  { bucket, environment, pid, workingDirectory }: RunningServer,
): void {
  if (bucketIdentity(settings.storage, workingDirectory) !== bucket)
    throw new FailedPreconditionError(`the flags name another bucket than the server uses: pid=${pid}`);
  // In a container, we inherit the variables with which the server has imported its backup.
  const backup = given.metastore.snapshotsImportKey || given.metastore.snapshotsImportDir;
  if (backup !== "" && !Object.values(environment).includes(backup)) {
    throw new FailedPreconditionError(
      `a backup cannot be imported into a running server; stop it and empty its metastore's directories first: pid=${pid}`,
    );
  }
}
