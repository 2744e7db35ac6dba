import { defineSettings, setting } from "@hearth/config";
import { schemas } from "@hearth/standalone/settings";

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
