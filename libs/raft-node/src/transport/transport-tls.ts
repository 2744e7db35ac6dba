import type { ClientTls } from "@hearth/rpc";
import { readTlsFiles, type TlsPaths } from "@hearth/server";

/** Reads the certificates for connections between nodes. */
export function readPeerTls(paths: TlsPaths): Promise<ClientTls> {
  return readTlsFiles(paths, "-metastore.raft.tls");
}
