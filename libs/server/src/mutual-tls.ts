import { readFile } from "node:fs/promises";
import { createSecureContext } from "node:tls";

import { fileProblem } from "@hearth/config";
import { FailedPreconditionError } from "@hearth/errors";
import type { ClientTls } from "@hearth/rpc";

/**
 * Certificates for mutual TLS. Both sides present one, and accept only certificates issued by the
 * configured authorities.
 */
export interface TlsPaths {
  /** PEM file with the trusted certificate authorities. */
  readonly caPath: string;
  /**
   * PEM file with this node's certificate, valid for clients and servers. It must contain the host
   * name by which peers reach this node.
   */
  readonly certPath: string;
  /** PEM file with the unencrypted private key. */
  readonly keyPath: string;
}

/** TLS options for a server, as for `tls.createServer`. */
export interface ServerTls {
  readonly ca: Buffer;
  readonly cert: Buffer;
  readonly key: Buffer;
  readonly requestCert: true;
  readonly rejectUnauthorized: true;
  readonly minVersion: "TLSv1.3";
  /** Streams use HTTP/2, other calls HTTP/1.1. */
  readonly ALPNProtocols: string[];
}

/**
 * @param flagPrefix - how the flags of the three paths begin, such as `-server.grpc-tls`.
 * @throws {FailedPreconditionError} naming the setting whose file is not usable.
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
 * TLS options for a server. It accepts only certificates issued by the configured authorities.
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
