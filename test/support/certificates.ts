import { join } from "node:path";

const DIR = join(import.meta.dirname, "..", "..", "libs", "raft-node", "test", "transport", "certificates");

/** The authority that has issued the certificate of {@link TLS_FLAGS}. */
export const CA_PATH = join(DIR, "ca.crt");

/** These flags give a server a certificate for `localhost` and `127.0.0.1`. */
export const TLS_FLAGS = [
  `-server.http-tls-cert-path=${join(DIR, "node.crt")}`,
  `-server.http-tls-key-path=${join(DIR, "node.key")}`,
] as const;
