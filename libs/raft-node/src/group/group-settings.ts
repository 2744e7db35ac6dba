import { FailedPreconditionError } from "@hearth/errors";

export interface PeerSettings {
  /** The name of this node. It is also the `host:port` address at which peers reach the node. */
  readonly serverId: string;
  readonly bootstrapPeers: readonly string[];
  /**
   * The `host:port` address to listen on. If it is empty, the node listens on all interfaces, using
   * the port from `serverId`.
   */
  readonly bindAddress: string;
}

/** Returns whether the node is configured with peers or can accept peers later. */
export function hasPeers({ serverId, bootstrapPeers, bindAddress }: PeerSettings): boolean {
  return bindAddress !== "" || bootstrapPeers.some((peer) => peer !== serverId);
}

/**
 * Returns the address on which to listen for peer connections. An empty host means all interfaces.
 *
 * @throws {FailedPreconditionError} if the settings do not contain a valid port.
 */
export function parseBindAddress({ serverId, bindAddress }: PeerSettings): { host: string; port: number } {
  const address = bindAddress === "" ? serverId : bindAddress;
  const match = /^(.*):([0-9]{1,5})$/u.exec(address);
  const port = Number(match?.[2]);
  if (!match || port > 65_535) {
    const flag = bindAddress === "" ? "-metastore.raft.server-id" : "-metastore.raft.bind-address";
    throw new FailedPreconditionError(
      `${flag} must be host:port, so peers can reach this node: got=${address}`,
    );
  }
  return { host: bindAddress === "" ? "" : (match[1] ?? ""), port };
}
