import {
  entryProblems,
  findToken,
  hashToken,
  newToken,
  shortHash,
  type TokenEntry,
  updateAuthFile,
  withEntry,
  withHash,
} from "@hearth/auth";
import { commandLine, parseDuration, programName, shellWord } from "@hearth/config";
import { systemClock, systemRandom } from "@hearth/runtime";
import type { Invocation } from "../../command.ts";
import { clientSettings } from "./client-settings.ts";
import { authFilePath, FILE_HELP, onlyName, readArguments, usageError } from "./token-arguments.ts";
import { RELOAD_NOTE, tokenFacts } from "./token-text.ts";

const COMMAND = commandLine("token new");
const DEFAULT_URL = "http://localhost:4040";
const MAX_LIFETIME_MS = 100 * 365 * 86_400_000;

export const NEW_TOKEN_HELP = `Usage of token new:
Creates a token, adds its hash to the token file, and shows it once, together with the settings for clients. It creates
the file if necessary, and needs no running server.

  ${COMMAND} shop-agents --tenants shop --roles write
  ${COMMAND} grafana --tenants shop,ads --roles read,edit --expires 90d
  ${COMMAND} prometheus --tenants all --roles monitor --quiet > token.txt
  ${COMMAND} grafana --rotate

  --roles ROLE,...     write    push profiles
                       read     run queries and use the UI
                       edit     change a tenant's settings, rules and ad hoc files
                       delete   delete profiles and tenants
                       monitor  read metrics and operator pages; needs --tenants all
                       operate  change the cluster, and monitor it; needs --tenants all
  --tenants ID,...     the tenants in which it has these roles, or the word all (default: anonymous). They count only
                       with -auth.multitenancy-enabled
  --expires WHEN       a date (at 00:00 UTC), an RFC 3339 time, or a duration such as 90d (default: never)
  --rotate             gives an existing token another secret, and keeps the old ones valid until you revoke them.
                       --expires then applies to all of them
  --url URL            the server's address, for the settings that are shown (default: ${DEFAULT_URL})
  --quiet              prints only the token
${FILE_HELP}

Exit codes: 0 success, 1 failure, 2 invalid arguments.
`;

const OPTIONS = {
  roles: { type: "string", multiple: true },
  tenants: { type: "string", multiple: true },
  expires: { type: "string" },
  rotate: { type: "boolean" },
  url: { type: "string", default: DEFAULT_URL },
  quiet: { type: "boolean", short: "q" },
} as const;

export async function run({ argv, host }: Invocation): Promise<number> {
  const { values, positionals } = readArguments(argv, OPTIONS);
  if (values.help) {
    host.stdout.write(NEW_TOKEN_HELP);
    return 0;
  }
  const nowMs = systemClock.nowMs();
  const name = onlyName(positionals);
  const url = serverUrl(values.url);
  const token = newToken(systemRandom);
  const sha256 = hashToken(token);
  const tenants = values.tenants && listOf(values.tenants);
  const entry = {
    name,
    sha256: [sha256],
    tenants: tenants?.includes("all") && tenants.length === 1 ? ("all" as const) : tenants,
    roles: listOf(values.roles ?? []),
    expires: values.expires === undefined ? undefined : expiryOf(values.expires, nowMs),
  };
  if (values.rotate && (values.roles || tenants))
    throw usageError("--rotate keeps the token's tenants and roles; to change them, edit the file");
  if (!values.rotate && !values.roles) throw usageError("--roles is required, such as --roles write");
  if (entry.tenants !== "all" && tenants?.some((tenant) => tenant === "all" || tenant === "*"))
    throw usageError("for all tenants, write --tenants all and nothing else");
  const problems = entryProblems(entry);
  if (problems.length > 0) throw usageError(problems.join("; "));
  if (entry.expires !== undefined && Date.parse(entry.expires) <= nowMs)
    throw usageError(`--expires is in the past: ${entry.expires}`);

  const path = await authFilePath(values, host.env);
  let isNewFile = false;
  const { tokensByHash } = await updateAuthFile(path, (file) => {
    isNewFile = file.text === "";
    if (!values.rotate) return withEntry(file, entry);
    if (findToken(file, name).entry.expiresUnixMs > nowMs) return withHash(file, { ...entry, sha256 });
    // A later expiry would bring the old secrets back to life.
    throw usageError(`${name} has expired; revoke it, and create it again`);
  });
  const created = { entry: tokensByHash.get(sha256)!, token, url, path, isNewFile };
  host.stdout.write(values.quiet ? `${token}\n` : report(created, nowMs));
  return 0;
}

function listOf(flags: readonly string[]): string[] {
  return [...new Set(flags.flatMap((list) => list.split(",").map((item) => item.trim())))];
}

/** Turns a duration into a time, and leaves other text for the file's rules to judge. */
function expiryOf(text: string, nowMs: number): string {
  const durationMs = parseDuration(text);
  if (durationMs === undefined) return text;
  if (Math.abs(durationMs) > MAX_LIFETIME_MS)
    throw usageError("--expires is over 100 years away; leave it out");
  return new Date(nowMs + durationMs).toISOString().replace(/\.\d+Z$/u, "Z");
}

function serverUrl(text: string): string {
  const url = URL.parse(text);
  if (!url || !["http:", "https:"].includes(url.protocol))
    throw usageError(`--url must start with http:// or https://: ${text}`);
  return url.origin + url.pathname.replace(/\/+$/u, "");
}

interface Created {
  readonly entry: TokenEntry;
  readonly token: string;
  readonly url: string;
  readonly path: string;
  readonly isNewFile: boolean;
}

function report({ entry, token, url, path, isNewFile }: Created, nowMs: number): string {
  const { name, tenants, roles, expires } = tokenFacts(entry, nowMs);
  const { grant } = entry;
  const [first, second] = grant.tenants === "all" ? ["my-tenant", "another"] : grant.tenants;
  const settings = clientSettings({ token, url, roles: grant.roles, tenant: second && first });
  const tenancy = ["all", "anonymous"].includes(tenants) ? "" : " -auth.multitenancy-enabled=true";
  const revocations = entry.sha256
    .slice(0, -1)
    .map((old) => commandLine("token revoke", name, "--hash", shortHash(old), "--file", shellWord(path)));
  const paragraphs = [
    ...settings.map(({ title, text }) => `# ${title}\n${text}`),
    ...(url === DEFAULT_URL && settings.length > 0
      ? ["# For another address, or for https://, add --url."]
      : []),
    `# The token ${name}: tenants ${tenants}, roles ${roles}, expires ${expires}\n${token}`,
    `Copy it now, because ${path} has only its hash.\n${
      isNewFile
        ? `Start the server with: ${programName()} ${shellWord(`-auth.file=${path}`)}${tenancy}`
        : RELOAD_NOTE
    }`,
    ...(revocations.length > 0
      ? [`Once all clients have the new secret, run:\n${revocations.join("\n")}`]
      : []),
  ];
  return `${paragraphs.join("\n\n")}\n`;
}
