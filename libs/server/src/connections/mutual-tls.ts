import { readFile } from "node:fs/promises";
import { createSecureContext } from "node:tls";

import { fileProblem } from "@hearth/config";
import { FailedPreconditionError } from "@hearth/errors";
import type { ClientTls } from "@hearth/rpc";

/**
 * The paths of the files needed for mutual TLS. The client and the server each present a
 * certificate, and accept the other side's certificate only if it was issued by a configured CA.
 */
export interface TlsPaths {
  /** PEM file with the trusted certificate authorities. */
  readonly caPath: string;
  /**
   * The PEM file with this node's certificate. The certificate must be valid for both client and
   * server authentication, and must contain the host name that peers use to reach this node.
   */
  readonly certPath: string;
  /** PEM file with the unencrypted private key. */
  readonly keyPath: string;
}

/** The TLS options that a server passes to `tls.createServer`. */
export interface ServerTls {
  readonly ca: Buffer;
  readonly cert: Buffer;
  readonly key: Buffer;
  readonly requestCert: true;
  readonly rejectUnauthorized: true;
  readonly minVersion: "TLSv1.3";
  /**
   * The protocols to offer during the handshake. We need HTTP/2 for streams and HTTP/1.1 for all
   * other calls.
   */
  readonly ALPNProtocols: string[];
}

/**
 * Reads and validates the CA, certificate and key files.
 *
 * @param flagPrefix - the prefix shared by the three path flags, such as `-server.grpc-tls`.
 * @throws {FailedPreconditionError} if a file is unusable. The message names the flag to fix.
 */
export async function readTlsFiles(
  { caPath, certPath, keyPath }: TlsPaths,
  flagPrefix: string,
): Promise<ClientTls> {
  const ca = await readPem(`${flagPrefix}-ca-path`, caPath, "CERTIFICATE");
  const cert = await readPem(`${flagPrefix}-cert-path`, certPath, "CERTIFICATE");
  const key = await readPem(`${flagPrefix}-key-path`, keyPath, "PRIVATE KEY");
  try {
    createSecureContext({ ca, cert, key });
  } catch (error) {
    throw new FailedPreconditionError(
      `${flagPrefix}-cert-path and ${flagPrefix}-key-path must be a matching certificate and key: ${(error as Error).message}`,
      { cause: error },
    );
  }
  return { ca, cert, key };
}

/**
 * Returns TLS options that make a server require a client certificate issued by one of the
 * configured CAs.
 */
export function serverTls(files: ClientTls): ServerTls {
  const [ca, cert, key] = [files.ca, files.cert, files.key].map((pem) => Buffer.from(pem));
  return {
    ca: ca!,
    cert: cert!,
    key: key!,
    requestCert: true,
    rejectUnauthorized: true,
    minVersion: "TLSv1.3",
    ALPNProtocols: ["h2", "http/1.1"],
  };
}

async function readPem(flag: string, path: string, holds: string): Promise<Buffer> {
  const pem = await readFile(path).catch((error: unknown) => {
    throw new FailedPreconditionError(fileProblem(flag, path, error), { cause: error });
  });
  if (!new RegExp(`^-----BEGIN [A-Z ]*${holds}-----`, "mu").test(pem.toString("latin1")))
    throw new FailedPreconditionError(`${flag} must name a PEM file that contains a ${holds}: path=${path}`);
  return pem;
}
