import { defineSettings, loggingSettings, setting, sourceSettings } from "@hearth/config";
import { FailedPreconditionError } from "@hearth/errors";
import type { RunningServer } from "@hearth/server/maintenance";
import type { MaintenanceTarget } from "@hearth/standalone/commands/maintenance";
import { schemas, type HearthSettings } from "@hearth/standalone/settings";

import { bucketIdentity } from "./choose-server.ts";

/** The settings that every maintenance command accepts: all those of the server, and one more. */
export const commandSchemas = {
  ...schemas,
  maintenance: defineSettings("Maintenance", {
    serverPid: setting.int({
      flag: "server-pid",
      yaml: false,
      default: 0,
      min: 0,
      doc: "Process ID of the running server whose configuration to use. It is needed only if several run on this machine.",
    }),
  }),
};

export type CommandSchemas = typeof commandSchemas;

/**
 * The settings of the commands that use both the bucket and the metastore's index. They can be run
 * with the same flags and configuration file as the server. Only two defaults differ from the
 * server's: the metastore address and the log level.
 */
export const maintenanceSchemas = {
  ...commandSchemas,
  addresses: defineSettings("Addresses", {
    ...commandSchemas.addresses.fields,
    metastore: setting.string({
      flag: "metastore.address",
      default: "",
      doc: "Address of the metastore: host:port, several separated by commas, or dns:///host:port. If empty, the command uses the server that runs on this machine, or else opens the metastore's directories itself.",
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

/** The settings that the help of these commands lists. */
export const maintenanceFields = [
  commandSchemas.maintenance.fields.serverPid,
  sourceSettings.fields.configFile,
  ...Object.values(commandSchemas.storage.fields).filter(({ category }) => category === "basic"),
  maintenanceSchemas.addresses.fields.metastore,
  commandSchemas.auth.fields.secretFile,
  commandSchemas.metastore.fields.raftDir,
  commandSchemas.metastore.fields.snapshotsDir,
  commandSchemas.metastore.fields.serverId,
  maintenanceSchemas.logging.fields.level,
];

/** @throws {FailedPreconditionError} if the flags contradict the running server. */
export function maintenanceTarget(
  settings: HearthSettings,
  { given, server }: { readonly given: HearthSettings; readonly server: RunningServer | undefined },
): MaintenanceTarget {
  if (server && bucketIdentity(settings.storage, server.workingDirectory) !== server.bucket)
    throw new FailedPreconditionError(
      `the flags name another bucket than the server uses: pid=${server.pid}`,
    );
  // The server's own -metastore.address may be unused, so only an address given to us counts.
  return { settings, server, address: (server ? given : settings).addresses.metastore };
}
