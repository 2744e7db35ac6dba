/*
 * Environment variables outlive the task that they were set for. A token from the environment is
 * therefore sent only to the server in the matching URL variable (HEARTH_URL, or PROFILECLI_URL for
 * Pyroscope's profilecli). It is withheld if, say, `--url` selects a different server.
 */
import { CLIENT_VARIABLES } from "@hearth/config/command-line";

export const DEFAULT_URL = "http://localhost:4040";

export interface ServerVariables {
  readonly url: string;
  readonly tenant: string;
  readonly token: string;
  /** If `token` is empty, the variable whose token was skipped as meant for another server. */
  readonly skippedTokenVariable?: string | undefined;
}

export function urlVariable(env: NodeJS.ProcessEnv): string | undefined {
  return CLIENT_VARIABLES.url.map((name) => env[name]).find(Boolean);
}

/** @param givenUrl - the server that the command line has chosen, if any. */
export function serverVariables(givenUrl: string | undefined, env: NodeJS.ProcessEnv): ServerVariables {
  const url = givenUrl ?? urlVariable(env) ?? DEFAULT_URL;
  // Without HEARTH_URL, HEARTH_TOKEN is for the server that a Hearth command was told to call.
  const ownUrl = env["HEARTH_URL"] || (givenUrl ?? DEFAULT_URL);
  const isOwn = (name: string): boolean => name.startsWith("HEARTH_");
  const applies = (name: string): boolean =>
    isSameServer(url, isOwn(name) ? ownUrl : env["PROFILECLI_URL"] || DEFAULT_URL);
  const tokens = CLIENT_VARIABLES.token.filter((name) => env[name]);
  const token = tokens.find(applies);
  // A tenant from a HEARTH_ variable applies to any server. If it were skipped, a deletion could
  // reach the token's default tenant instead.
  const tenant = CLIENT_VARIABLES.tenant.find((name) => env[name] && (isOwn(name) || applies(name)));
  return {
    url,
    tenant: env[tenant ?? ""] ?? "",
    token: env[token ?? ""] ?? "",
    skippedTokenVariable: token === undefined ? tokens[0] : undefined,
  };
}

function isSameServer(a: string, b: string): boolean {
  const [first, second] = [a, b].map((text) => {
    const url = URL.parse(text);
    return url && [url.origin, ...url.pathname.split("/").filter(Boolean)].join("/");
  });
  return first !== null && first === second;
}
