import { shortHash, updateAuthFile, withoutToken } from "@hearth/auth";
import { commandLine } from "@hearth/config";
import { FailedPreconditionError } from "@hearth/errors";
import type { Invocation } from "../../command.ts";
import { authFilePath, FILE_HELP, onlyName, readArguments } from "./token-arguments.ts";
import { RELOAD_NOTE } from "./token-text.ts";

const COMMAND = commandLine("token revoke");

export const REVOKE_TOKEN_HELP = `Usage of token revoke:
Removes a token from the token file. Servers then refuse it, and end its streams and browser sessions.

  ${COMMAND} grafana
  ${COMMAND} grafana --hash 41aa07be

  --hash PREFIX        removes only the secret whose hash starts like this, as the last step of a rotation
${FILE_HELP}

Exit codes: 0 success, 1 failure, 2 invalid arguments.
`;

export async function run({ argv, host }: Invocation): Promise<number> {
  const { values, positionals } = readArguments(argv, { hash: { type: "string" } } as const);
  if (values.help) {
    host.stdout.write(REVOKE_TOKEN_HELP);
    return 0;
  }
  const name = onlyName(positionals);
  const path = await authFilePath(values, host.env);
  const { tokens } = await updateAuthFile(path, (file) => {
    if (file.text === "") throw new FailedPreconditionError(`${path} is missing or empty; check --file`);
    return withoutToken(file, name, values.hash);
  });
  const left = tokens.find((entry) => entry.name === name)?.sha256.map(shortHash);
  const outcome = left
    ? `Removed one secret of ${name} from ${path}. These hashes remain: ${left.join(", ")}.`
    : `Removed the token ${name} from ${path}.`;
  host.stdout.write(`${outcome}\n${RELOAD_NOTE}\n`);
  return 0;
}
