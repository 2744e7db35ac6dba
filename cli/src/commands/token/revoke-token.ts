import { shortHash, updateAuthFile, withoutToken } from "@hearth/auth";
import { FailedPreconditionError } from "@hearth/errors";
import { Argument, Option } from "commander";
import { defineCommand } from "../../define-command.ts";
import { authFilePath, fileOptions, RELOAD_NOTE, type FileFlags } from "./token-file.ts";

export const run = defineCommand<FileFlags & { hash?: string }>({
  description:
    "Removes a token from the token file. Servers then reject it, and end its streams and browser sessions.",
  arguments: [new Argument("<name>", "the token's name")],
  options: [
    new Option(
      "--hash <prefix>",
      "remove only the secret whose hash starts like this, as the last step of a rotation",
    ),
    ...fileOptions(),
  ],
  examples: ["token revoke grafana", "token revoke grafana --hash 41aa07be"],
  async run([name = ""], values, { host, terminal }) {
    const path = await authFilePath(values, host.env);
    const { tokens } = await updateAuthFile(path, (file) => {
      if (file.text === "") throw new FailedPreconditionError(`${path} is missing or empty; check --file`);
      return withoutToken(file, name, values.hash);
    });
    const left = tokens.find((entry) => entry.name === name)?.sha256.map(shortHash);
    const outcome = left
      ? `Removed one secret of ${name} from ${path}. These hashes remain: ${left.join(", ")}.`
      : `Removed the token ${name} from ${path}.`;
    terminal.result({ name, file: path, remainingHashes: left ?? [] }, `${outcome}\n${RELOAD_NOTE}`);
  },
});
