/** Turns the flags for credentials and certificates into what a call needs. */
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import type { ConnectionOptions } from "node:tls";
import { fileProblem } from "@hearth/config";
import { UsageError } from "../../command.ts";
import type { Credentials } from "./delete-arguments.ts";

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
