import type { RecommendedCommand } from "@hearth/config/command-line";
import type { Command } from "./command.ts";

export interface CommandRow {
  /** Says what the command does, for the list of commands. */
  readonly summary: string;
  /** Imports the command, so that no run pays for the code of the other commands. */
  readonly load: () => Promise<{ readonly run: Command }>;
}

/** Commands by name. A name may have several words. */
export type CommandTable = Readonly<Record<string, CommandRow>>;

/** The row for a command line that names no command. */
export const SERVER: CommandRow = { summary: "run the server", load: () => import("./commands/serve.ts") };

/** All commands, in the order of the help. Those that the server's messages name must be here. */
export const COMMANDS: CommandTable & Record<RecommendedCommand, CommandRow> = {
  "token new": { summary: "create a token for clients", load: () => import("./commands/token/new-token.ts") },
  "token list": { summary: "list the tokens", load: () => import("./commands/token/list-tokens.ts") },
  "token revoke": { summary: "remove a token", load: () => import("./commands/token/revoke-token.ts") },
  "debuginfo upload": {
    summary: "upload debug information, which names native frames",
    load: () => import("./commands/debuginfo/upload.ts"),
  },
  "storage check": {
    summary: "check access to the bucket",
    load: () => import("./commands/storage-check.ts"),
  },
  "delete-profiles": {
    summary: "delete profiles on request",
    load: () => import("./commands/delete-profiles/delete-profiles.ts"),
  },
  "rebuild-index": {
    summary: "restore the metastore's index from the bucket",
    load: () => import("./commands/rebuild-index.ts"),
  },
  "recover-metastore": {
    summary: "continue after most metastore nodes were lost",
    load: () => import("./commands/recover-metastore.ts"),
  },
};
