import { resolve } from "node:path";
import type { StorageSettings } from "@hearth/config";
import { bucketLocation } from "@hearth/object-store";

export interface ServerIdentity {
  readonly pid: number;
  readonly workingDirectory: string;
  /** The absolute path of the configuration file, or an empty string. */
  readonly configFile: string;
  /** See {@link bucketIdentity}. */
  readonly bucket: string;
  readonly raftDir: string;
}

/** The bucket and metastore directory that a command was told to use, or undefined if not given. */
export interface DataLocations {
  readonly bucket: string | undefined;
  readonly raftDir: string | undefined;
}

/** Describes the server that a command's flags, environment and configuration file point to. */
export interface ServerCriteria {
  readonly pid: number | undefined;
  readonly workingDirectory: string;
  readonly configFile: string | undefined;
  /** The locations according to flags and environment. */
  readonly withoutFile: DataLocations;
  /** The same with the configuration file applied, or undefined if the command cannot load it. */
  readonly withFile: DataLocations | undefined;
  /**
   * Whether the default bucket exists in the working directory. If so, and if nothing else selects
   * a server, only servers that run in this directory are considered.
   */
  readonly hasOwnData: boolean;
}

export type Choice<S> =
  | { readonly type: "none" }
  | { readonly type: "one"; readonly server: S }
  | { readonly type: "several"; readonly servers: readonly S[] };

/**
 * Picks the running server that a command is meant for. A server is never picked if the command was
 * given another bucket or another metastore directory.
 */
export function chooseServer<S extends ServerIdentity>(
  servers: readonly S[],
  criteria: ServerCriteria,
): Choice<S> {
  const fitting = candidates(servers, criteria).toSorted((a, b) => a.pid - b.pid);
  const [first] = fitting;
  if (!first) return { type: "none" };
  // The processes of one installation share a bucket, and any of them can reach the metastore.
  const isOneInstallation = fitting.every(({ bucket }) => bucket === first.bucket);
  return isOneInstallation ? { type: "one", server: first } : { type: "several", servers: fitting };
}

function candidates<S extends ServerIdentity>(servers: readonly S[], criteria: ServerCriteria): readonly S[] {
  const { pid, configFile, withoutFile, withFile } = criteria;
  if (pid !== undefined) return servers.filter((server) => server.pid === pid && fits(server, withoutFile));
  if (configFile !== undefined) {
    // Match by path, because the server's flags may expand and override the file's content.
    const sharing = servers.filter((server) => server.configFile === configFile);
    if (sharing.length > 0) return sharing.filter((server) => fits(server, withoutFile));
    return servers.filter((server) => withFile !== undefined && fits(server, withFile));
  }
  if (withoutFile.bucket !== undefined || withoutFile.raftDir !== undefined)
    return servers.filter((server) => fits(server, withoutFile));
  const nearby = servers.filter(({ workingDirectory }) => workingDirectory === criteria.workingDirectory);
  return nearby.length > 0 || criteria.hasOwnData ? nearby : servers;
}

function fits(
  server: ServerIdentity,
  { bucket = server.bucket, raftDir = server.raftDir }: DataLocations,
): boolean {
  return bucket === server.bucket && raftDir === server.raftDir;
}

/** Returns a text that is equal for two processes if they use the same bucket. */
export function bucketIdentity(storage: StorageSettings, workingDirectory: string): string {
  const location = bucketLocation(storage);
  if (storage.backend === "filesystem") return resolve(workingDirectory, location);
  const host = { s3: storage.s3Endpoint, gcs: "", azure: storage.azureAccountName }[storage.backend];
  return host === "" ? location : `${location} at ${host}`;
}
