import { createHash } from "node:crypto";
import type { LogPosition, Membership } from "@hearth/raft";
import {
  type HardState,
  bootstrapMembership,
  firstIdentity,
  type Identity,
  type Stored,
  type ClusterSettings,
} from "@hearth/raft-node";

/**
 * Decides whether a snapshot from another metastore may become the initial state of this metastore.
 *
 * An import keeps the snapshot's data and log position, but not its membership or identity. The
 * result is a new cluster, whose ID is derived from the settings and the snapshot. A node can
 * therefore form a cluster only with nodes that imported the same snapshot. In particular, it can
 * never join the cluster that the snapshot came from.
 */
export interface ImportFindings {
  readonly cluster: ClusterSettings;
  readonly snapshot: {
    /** The SHA-256 digest stored in the snapshot file's footer, in hex. */
    readonly digest: string;
    readonly position: LogPosition;
  };
  readonly hardState: Stored<HardState>;
  readonly logIsEmpty: boolean;
  /** Indexes of the snapshots that this metastore already has. */
  readonly snapshotIndexes: readonly number[];
}

export type ImportPlan =
  /**
   * The import can go ahead. The caller must write the snapshot with this identity and membership,
   * and then write the hard state to commit the import.
   */
  | {
      readonly type: "import";
      readonly identity: Identity;
      readonly membership: Membership;
      readonly hardState: HardState;
    }
  /** There is nothing to do, because this metastore has already imported the same snapshot. */
  | { readonly type: "imported" }
  | { readonly type: "refuse"; readonly reason: string };

export function planImport(findings: ImportFindings): ImportPlan {
  const { cluster, snapshot, hardState } = findings;
  const identity = importedIdentity(cluster, snapshot.digest);
  switch (hardState.type) {
    case "valid":
      return hardState.value.identity.clusterId === identity.clusterId
        ? { type: "imported" }
        : refuse("the metastore is not empty");
    case "damaged":
      return refuse("the metastore is not empty, and its hard state is damaged");
    case "absent":
      break;
  }
  if (!findings.logIsEmpty) return refuse("the metastore is not empty: it has a log");
  // An interrupted import may have left behind a copy of this very snapshot. We therefore count a
  // snapshot as existing data only if it has a different log index.
  const { index, term, chain } = snapshot.position;
  if (findings.snapshotIndexes.some((other) => other !== index)) {
    return refuse("the metastore is not empty: it has snapshots");
  }
  return {
    type: "import",
    identity,
    membership: bootstrapMembership(cluster.initialPeers),
    hardState: { identity, term, vote: undefined, witness: { index, chain } },
  };
}

/**
 * Returns the identity of a node that starts from an imported snapshot. Nodes with the same cluster
 * settings and the same snapshot file get the same cluster ID.
 */
export function importedIdentity(cluster: ClusterSettings, digest: string): Identity {
  const { clusterName: name, initialPeers: peers, nodeName } = cluster;
  const fresh = firstIdentity({ name, peers, nodeName });
  const clusterId = createHash("sha256")
    .update(`${fresh.clusterId}\nbegun with snapshot\n${digest}`)
    .digest("hex")
    .slice(0, fresh.clusterId.length);
  return { ...fresh, clusterId };
}

function refuse(reason: string): ImportPlan {
  return { type: "refuse", reason };
}
