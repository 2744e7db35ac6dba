import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { commandLine } from "@hearth/config/command-line";
import { systemClock, systemRandom } from "@hearth/runtime";
import { Agent, fetch } from "undici";
import {
  CREDENTIAL_OPTIONS,
  credentialsHelp,
  credentialsOf,
  DEFAULT_URL,
  readToken,
  tlsOptions,
} from "../../client/connection.ts";
import { ServerApi } from "../../client/server-api.ts";
import { stopSignal, UsageError, type Invocation } from "../../command.ts";
import { findDebugFiles } from "./find-files.ts";
import { uploadFiles } from "./upload-files.ts";

export const UPLOAD_HELP = `Usage of debuginfo upload:
Uploads binaries and debug files, so that the addresses in their profiles get names (docs/ingest-debuginfo.md). Folders
are searched for ELF files. Files that the server already has are skipped.

  ${commandLine("debuginfo upload")} [flags] PATH...

  --url URL            address of the server or its distributor (default: ${DEFAULT_URL})
  --tenant TENANT      tenant, sent as X-Scope-OrgID (default: the token's only tenant, or none)
${credentialsHelp("write")}

Exit codes: 0 success, 1 failure, 2 invalid arguments.
`;

/** Uploads the debug information at the given paths. */
export async function run({ argv, host }: Invocation): Promise<number> {
  const { values, positionals: paths } = readArguments(argv);
  if (values.help) {
    host.stdout.write(UPLOAD_HELP);
    return 0;
  }
  const credentials = credentialsOf(values);
  if (typeof credentials === "string") throw new UsageError(credentials);
  if (!URL.canParse(values.url)) throw new UsageError(`--url is not a valid URL: ${values.url}`);
  if (paths.length === 0) throw new UsageError("give at least one file or folder");
  // `npm start` runs in the root of the clone, wherever the user has typed it.
  const typedIn = host.env["npm_package_name"] === "hearth" && host.env["INIT_CWD"];
  const files = await findDebugFiles(paths.map((path) => (typedIn ? resolve(typedIn, path) : path)));
  if (files.length === 0)
    throw new UsageError(`found no executable, library or debug file in ${paths.join(", ")}`);
  const dispatcher = new Agent({ connect: tlsOptions(credentials) });
  await using _ = { [Symbol.asyncDispose]: () => dispatcher.destroy() };
  const server = { url: values.url, tenant: values.tenant, token: readToken(credentials, host.env) };
  const api = new ServerApi(server, "write", (address, request) =>
    fetch(address, { ...request, dispatcher }),
  );
  const deps = { api, clock: systemClock, random: systemRandom, out: host.stdout };
  return await uploadFiles(files, deps, stopSignal(host));
}

function readArguments(argv: readonly string[]) {
  try {
    return parseArgs({
      args: argv.map((argument) => (argument === "-help" ? "--help" : argument)),
      allowPositionals: true,
      options: {
        help: { type: "boolean", short: "h", default: false },
        url: { type: "string", default: DEFAULT_URL },
        tenant: { type: "string", default: "" },
        ...CREDENTIAL_OPTIONS,
      },
    });
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}
