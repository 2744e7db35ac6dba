import type { Client } from "../client.ts";
import type { FakeCluster } from "../fake-cluster.ts";

/**
 * The tenants that attack. There are several, because the attacks of one tenant would use up each
 * other's rate and quota, and then never reach what they aim at.
 */
export const HOSTILE_TENANTS = ["red", "hoarder", "fleet"] as const;

export interface Attack {
  /** Unauthenticated clients have no tenant, and no token. */
  readonly tenant?: (typeof HOSTILE_TENANTS)[number];
  /** The pause between two rounds. The default is 10 seconds. */
  readonly pauseMs?: number;
  /** Builds the attack's inputs before the run, so that doing so cannot delay the good tenant. */
  readonly prepare: (client: Client, cluster: FakeCluster) => Rounds;
}

export interface Rounds {
  /** Leaves data in the server, once. */
  plant?(): Promise<unknown> | void;
  /** Is called again and again, with a number that counts from 0. */
  strike?(round: number): Promise<unknown>;
}

export type Attacks = Readonly<Record<string, Attack>>;
