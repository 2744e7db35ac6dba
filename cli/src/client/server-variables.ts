/*
 * Variables outlive the task that they were set for. A token in one therefore goes only to the
 * server in the URL variable of the same program, whatever else selects the server now.
 */
import { CLIENT_VARIABLES } from "@hearth/config/command-line";

export const DEFAULT_URL = "http://localhost:4040";

export interface ServerVariables {
  readonly url: string;
  readonly tenant: string;
  readonly token: string;
  /** The variable whose token is for another server, if that leaves this one without a token. */
  readonly withheld?: string | undefined;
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
  // Our own tenant always applies. Without it, a deletion could reach the token's tenant instead.
  const tenant = CLIENT_VARIABLES.tenant.find((name) => env[name] && (isOwn(name) || applies(name)));
  return {
    url,
    tenant: env[tenant ?? ""] ?? "",
    token: env[token ?? ""] ?? "",
    withheld: token === undefined ? tokens[0] : undefined,
  };
}

function isSameServer(a: string, b: string): boolean {
  const [first, second] = [a, b].map((text) => {
    const url = URL.parse(text);
    return url && [url.origin, ...url.pathname.split("/").filter(Boolean)].join("/");
  });
  return first !== null && first === second;
}
