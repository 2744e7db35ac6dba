/** Turns the flags for credentials and certificates into what a call needs. */
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import type { ConnectionOptions } from "node:tls";
import { fileProblem } from "@hearth/config";
import { UsageError } from "../command.ts";

export interface Credentials {
  readonly token?: string | undefined;
  readonly tokenFile?: string | undefined;
  readonly caFile?: string | undefined;
  readonly certFile?: string | undefined;
  readonly keyFile?: string | undefined;
}

export const DEFAULT_URL = "http://localhost:4040";

export const CREDENTIAL_OPTIONS = {
  token: { type: "string" },
  "token-file": { type: "string" },
  "ca-file": { type: "string" },
  "cert-file": { type: "string" },
  "key-file": { type: "string" },
} as const;

export function credentialsHelp(role: string): string {
  return `  --token TOKEN        token with the role ${role}, for servers with -auth.file (default: HEARTH_TOKEN, which other
                       users of this machine cannot see)
  --token-file FILE    file that contains the token
  --ca-file FILE       certificate authority of an https server, if Node does not know it
  --cert-file FILE     client certificate, for servers that require one
  --key-file FILE      private key of the client certificate`;
}

/** Returns the credentials that the flags give, or what is wrong with the flags. */
export function credentialsOf(
  values: Partial<Record<keyof typeof CREDENTIAL_OPTIONS, string>>,
): Credentials | string {
  const {
    token,
    "token-file": tokenFile,
    "ca-file": caFile,
    "cert-file": certFile,
    "key-file": keyFile,
  } = values;
  if (token !== undefined && tokenFile !== undefined) return "give only one of --token and --token-file";
  if ((certFile === undefined) !== (keyFile === undefined))
    return "--cert-file and --key-file must be given together";
  return { token, tokenFile, caFile, certFile, keyFile };
}

type Trust = Pick<
  ConnectionOptions,
  "ca" | "cert" | "key" | "allowPartialTrustChain" | "checkServerIdentity"
>;

/** Returns the token, or an empty string if none is given. */
export function readToken({ token, tokenFile }: Credentials, env: NodeJS.ProcessEnv): string {
  const text =
    tokenFile === undefined ? (token ?? env["HEARTH_TOKEN"] ?? "") : read("--token-file", tokenFile);
  // The error for an invalid header would show the token.
  if (/[^!-~]/u.test(text.trim())) throw new UsageError("the token must be a single word");
  return text.trim();
}

/**
 * @param ownCertPath - the certificate of the server on this machine, if that is the one to call.
 *   We then trust exactly that certificate, because it is rarely issued for `localhost`.
 */
export function tlsOptions({ caFile, certFile, keyFile }: Credentials, ownCertPath?: string): Trust {
  return {
    ...(caFile === undefined ? ownCertPath && trustingOnly(ownCertPath) : { ca: read("--ca-file", caFile) }),
    ...(certFile !== undefined && { cert: read("--cert-file", certFile) }),
    ...(keyFile !== undefined && { key: read("--key-file", keyFile) }),
  };
}

function trustingOnly(certPath: string): Trust {
  const ca = read("the server's -server.http-tls-cert-path", certPath);
  return {
    ca,
    allowPartialTrustChain: true,
    checkServerIdentity: (_, { raw }) =>
      raw.equals(new X509Certificate(ca).raw) ? undefined : new Error(`the server does not use ${certPath}`),
  };
}

function read(flag: string, path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    throw new UsageError(fileProblem(flag, path, error));
  }
}
