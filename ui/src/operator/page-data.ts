/** The server sends this data to the operator pages, in the HTML or as JSON from the same URL. */

/** Says which page to render. The server embeds it in the HTML page. */
export type OperatorPage =
  | { readonly type: "metastore-nodes" | "metastore-client-test" | "compaction" | "deletions" }
  /** `hasCluster` tells whether this process serves `hearth.v1.ClusterService`. */
  | { readonly type: "admin"; readonly hasCluster: boolean }
  /** `rebuildCommand` is what to type after restoring the bucket from a copy. */
  | { readonly type: "corrupt-blocks"; readonly rebuildCommand: string }
  | { readonly type: "forbidden"; readonly reason: string; readonly signInUrl: string }
  | ({ readonly type: "sign-in" } & SignInForm);

export interface SignInForm {
  /** The URL to which the token is posted. */
  readonly action: string;
  /** The URL at which a sign-in with OIDC begins, if there is one. */
  readonly oidcUrl: string | undefined;
  /** Says why the last attempt has failed, or why the user has to sign in again. */
  readonly problem: string | undefined;
}

/** The response of `GET /metastore-nodes`: the Raft group, combined from its nodes' reports. */
export interface GroupView {
  /** The nodes that responded, sorted by server ID. Each node appears only once. */
  readonly nodes: readonly (NodeView & { readonly suffrage: string })[];
  /** The server IDs of the group members that did not respond. */
  readonly missing: readonly string[];
  /** The addresses that did not respond, each with the reason for the failure. */
  readonly silent: readonly { readonly address: string; readonly reason: string }[];
  readonly leader: NodeView | undefined;
  /** The Raft term, or undefined if the nodes reported different terms or none responded. */
  readonly term: number | undefined;
}

/** State that a metastore node reports about itself. */
export interface NodeView {
  /** The address that was used to reach the node, in the same format as `-metastore.address`. */
  readonly address: string;
  readonly serverId: string;
  readonly state: string;
  /** The server ID of the leader, or an empty string if the node does not know of a leader. */
  readonly leaderId: string;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  readonly version: string;
  readonly revision: string;
  readonly peers: readonly { readonly serverId: string; readonly suffrage: string }[];
  readonly stats: readonly (readonly [name: string, value: string])[];
}

/** The suffrage (voting status) of a running node that was removed, or never added. */
export const NO_SUFFRAGE = "none";

/**
 * The server rejects a change to the Raft group if the form field `current-term` is outdated. This
 * value skips that check.
 */
export const ANY_TERM: bigint = 2n ** 64n - 1n;

/** The response of `POST /metastore-client-test`. */
export type ReadOutcome = { readonly elapsedMs: number } & (
  | { readonly type: "responded"; readonly commitIndex: number; readonly term: number }
  | { readonly type: "failed"; readonly reason: string }
);

/** Says whose profiles a block contains. */
export interface BlockSummary {
  readonly block: string;
  readonly sizeBytes: number;
  /** The tenants that have profiles in the block, and their services. */
  readonly holds: readonly { readonly tenant: string; readonly services: readonly string[] }[];
  /** The time range covered by the block's profiles, in Unix milliseconds. */
  readonly fromMs: number;
  readonly untilMs: number;
}

/** An entry in the response of `GET /corrupt-blocks`. */
export interface CorruptBlockReport extends BlockSummary {
  /** The key of the block's object in the bucket. */
  readonly object: string;
  readonly problem: "missing" | "corrupt";
  readonly reason: string;
  /** The times of the first and the most recent failure to read the block, in Unix milliseconds. */
  readonly firstMetMs: number;
  readonly lastMetMs: number;
}
