import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { createSecureContext } from "node:tls";

import { fileProblem } from "@hearth/config";
import { FailedPreconditionError } from "@hearth/errors";

export async function readPem(
  flag: string,
  path: string,
  holds: "CERTIFICATE" | "PRIVATE KEY",
): Promise<Buffer> {
  const pem = await readFile(path).catch((error: unknown) => {
    throw new FailedPreconditionError(fileProblem(flag, path, error), { cause: error });
  });
  const headers = pem.toString("latin1").match(/^-----BEGIN [A-Z ]*-----/gmu) ?? [];
  if (!headers.some((header) => header.endsWith(`${holds}-----`)))
    throw new FailedPreconditionError(`${flag} must name a PEM file that contains a ${holds}: path=${path}`);
  return pem;
}

/**
 * Checks that TLS can work with these files.
 *
 * @param flagPrefix - the prefix shared by the path flags, such as `-server.grpc-tls`.
 * @throws {FailedPreconditionError} with a message that names the flag to fix.
 */
export function checkPems(
  { ca, cert, key }: { readonly ca?: Buffer; readonly cert: Buffer; readonly key: Buffer },
  flagPrefix: string,
): void {
  // Node would silently skip a damaged authority.
  if (ca) explain(`${flagPrefix}-ca-path contains a damaged certificate`, () => certificatesIn(ca));
  const [own] = explain(`${flagPrefix}-cert-path contains a damaged certificate`, () => certificatesIn(cert));
  explain(`${flagPrefix}-cert-path and ${flagPrefix}-key-path must be a matching certificate and key`, () => {
    createSecureContext({ cert, key });
    // OpenSSL compares the two only if they use the same algorithm.
    if (!own?.checkPrivateKey(createPrivateKey(key))) throw new Error("the key is of another type");
  });
}

/** Returns when the first certificate of a chain expires. */
export function chainExpiryUnixMs(chain: Uint8Array): number {
  return Math.min(...certificatesIn(chain).map(({ validToDate }) => validToDate.getTime()));
}

function certificatesIn(pem: Uint8Array): X509Certificate[] {
  return Buffer.from(pem)
    .toString()
    .split(/(?=^-----BEGIN )/mu)
    .filter((block) => /^-----BEGIN [A-Z ]*CERTIFICATE/u.test(block))
    .map((block) => new X509Certificate(block));
}

function explain<T>(problem: string, attempt: () => T): T {
  try {
    return attempt();
  } catch (error) {
    throw new FailedPreconditionError(`${problem}: ${(error as Error).message}`, { cause: error });
  }
}
