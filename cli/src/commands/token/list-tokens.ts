import { readFile } from "node:fs/promises";
import { parseAuthFile } from "@hearth/auth";
import { fileProblem } from "@hearth/config/files";
import { FailedPreconditionError } from "@hearth/errors";
import { paragraph, table } from "@hearth/reports";
import { systemClock } from "@hearth/runtime";
import { textOfFile } from "@hearth/runtime/text-encoding";
import { defineCommand } from "../../define-command.ts";
import { authFilePath, describeToken, fileOptions, type FileFlags } from "./token-file.ts";

const COLUMNS = ["name", "tenants", "roles", "hashes", "expires"] as const;

export const run = defineCommand<FileFlags>({
  description:
    "Checks the token file, and lists its tokens with the start of each hash. The tokens themselves are not stored.",
  options: fileOptions(),
  examples: ["token list", "token list --file /etc/hearth/auth.yaml"],
  async run(_, flags, { host, terminal }) {
    const path = await authFilePath(flags, host.env);
    const text = await readFile(path).then(textOfFile, (error: unknown) => {
      throw new FailedPreconditionError(fileProblem("--file", path, error));
    });
    const tokens = parseAuthFile(path, text).tokens.map((entry) => describeToken(entry, systemClock.nowMs()));
    const rows = tokens.map((each) => ({ cells: COLUMNS.map((column) => each[column]) }));
    const block = rows.length > 0 ? table("token", COLUMNS, rows) : paragraph(`${path} has no tokens.`);
    await terminal.show({ blocks: [block], data: { file: path, tokens } });
  },
});
