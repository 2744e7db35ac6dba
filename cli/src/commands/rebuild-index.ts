import { defineSettings, loggingSettings, setting, sourceSettings } from "@hearth/config";
import { FailedPreconditionError } from "@hearth/errors";
import { runRebuild } from "@hearth/standalone/commands/rebuild-index";
import { EXIT } from "../command.ts";
import { bucketIdentity } from "../settings/choose-server.ts";
import { commandSchemas } from "../settings/command-settings.ts";
import { settingsCommand } from "../settings/settings-command.ts";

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
      doc: "Also remove blocks from the index whose objects are missing. Use it after restoring the index or the bucket from a copy.",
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

export const run = settingsCommand({
  description:
    "Registers the blocks of a bucket with a metastore, using the metadata inside each block. It skips blocks that were compacted into others, and outputs of unfinished compactions. You can run it at any time, and stop it with Ctrl-C. It never takes the bucket from another metastore that is still running.",
  schemas: rebuildSchemas,
  relevant: [
    commandSchemas.maintenance.fields.serverPid,
    sourceSettings.fields.configFile,
    ...Object.values(commandSchemas.storage.fields).filter(({ isCommon }) => isCommon),
    rebuildSchemas.addresses.fields.metastore,
    commandSchemas.auth.fields.secretFile,
    commandSchemas.metastore.fields.raftDir,
    commandSchemas.metastore.fields.snapshotsDir,
    commandSchemas.metastore.fields.serverId,
    rebuildSchemas.rebuild.fields.afterRestore,
    rebuildSchemas.logging.fields.level,
  ],
  examples: [
    "# If the server runs on this machine",
    "rebuild-index",
    "# If no server is running",
    "rebuild-index -storage.filesystem.dir=DIR -metastore.raft.dir=DIR",
    "# If the metastore runs elsewhere",
    "rebuild-index -storage.filesystem.dir=DIR -metastore.address=H:P",
  ],
  notes: [
    "Exit codes: 0 all blocks are registered, 2 invalid settings, 3 some are not, or lack their objects.",
  ],
  stopMessage: "stopped; run the command again to continue",
  async run(settings, { server, given, host, terminal, stop }) {
    if (server && bucketIdentity(settings.storage, server.workingDirectory) !== server.bucket)
      throw new FailedPreconditionError(
        `the flags name another bucket than the server uses: pid=${server.pid}`,
      );
    // The server's own -metastore.address may be unused, so only an address given to us counts.
    const address = (server ? given : settings).addresses.metastore;
    const removesMissing = settings.rebuild.afterRestore;
    const output = { stdout: terminal.lines, stderr: host.stderr };
    const result = await runRebuild({ settings, address, server, removesMissing }, output, stop);
    terminal.result(result);
    return result.isComplete ? EXIT.success : EXIT.failure;
  },
});
