import type { ClientTls } from "@hearth/rpc";

import type { TlsSource } from "../connections/tls-acceptor.ts";
import { checkPems, readPem } from "./pem-files.ts";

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
  checkPems({ ca, cert, key }, flagPrefix);
  return { ca, cert, key };
}

/**
 * Returns TLS options that make a server require a client certificate issued by one of the
 * configured CAs.
 */
export function serverTls({ ca, cert, key }: ClientTls): TlsSource {
  return {
    current: {
      ca: Buffer.from(ca),
      cert: Buffer.from(cert),
      key: Buffer.from(key),
      requestCert: true,
      rejectUnauthorized: true,
      minVersion: "TLSv1.3",
      // We need HTTP/2 for streams and HTTP/1.1 for all other calls.
      ALPNProtocols: ["h2", "http/1.1"],
    },
  };
}
