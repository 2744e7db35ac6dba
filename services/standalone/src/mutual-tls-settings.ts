import { FailedPreconditionError } from "@hearth/errors";
import type { PeerNames, TlsPaths } from "@hearth/server";
import type { HearthSettings } from "./settings.ts";

type PeerSettings = Pick<HearthSettings, "internalTls" | "metastore">;

/** Returns the settings for mutual TLS on the internal port and on the Raft port. */
export function mutualTlsSettings({
  internalTls,
  metastore,
}: PeerSettings): Record<"grpc" | "raft", TlsPaths & PeerNames> {
  const { serverName, allowedNames, certPath } = internalTls;
  const names = allowedNames.length > 0 || serverName === "" ? allowedNames : [serverName];
  const raftUsesSameNames = metastore.tlsAllowedNames.length === 0 && metastore.tlsCertPath === certPath;
  return {
    grpc: {
      ...internalTls,
      serverName: serverName || undefined,
      allowedNames: names,
      flag: "-server.grpc-tls-allowed-names",
    },
    raft: {
      caPath: metastore.tlsCaPath,
      certPath: metastore.tlsCertPath,
      keyPath: metastore.tlsKeyPath,
      allowedNames: raftUsesSameNames ? names : metastore.tlsAllowedNames,
      flag: "-metastore.raft.tls-allowed-names",
    },
  };
}

/** @throws {FailedPreconditionError} if mutual TLS would admit any certificate of its authority. */
export function requireKnownPeers(settings: PeerSettings & Pick<HearthSettings, "auth">): void {
  const flags = Object.values(mutualTlsSettings(settings))
    .filter(({ caPath, allowedNames }) => caPath !== "" && allowedNames.length === 0)
    .map(({ flag }) => flag);
  if (flags.length === 0 || settings.auth.secretFile !== "") return;
  throw new FailedPreconditionError(
    "mutual TLS is on, but anybody with a certificate from the same authority could act as any tenant: " +
      `list the names of Hearth's certificates in ${flags.join(" and ")}, or give all processes the same -auth.secret-file`,
  );
}
