/*
 * A target is scraped once per interval. As in Prometheus, its intervals are offset by a hash, so
 * they depend only on the wall clock and the target's address, and all replicas agree on them
 * without talking to each other. A profile has the start of its interval as its time. If two
 * replicas scrape the same interval during a handover, both push it with the same ID, so it counts
 * once.
 */
import { fingerprint } from "@hearth/labels";

/** Returns the start of the first interval after `afterMs`. The hash spreads targets over time. */
export function nextIntervalStartMs(address: string, intervalMs: number, afterMs: number): number {
  const offsetMs = Number(fingerprint([{ name: "slot", value: address }]) % BigInt(intervalMs));
  return (Math.floor((afterMs - offsetMs) / intervalMs) + 1) * intervalMs + offsetMs;
}

/**
 * Returns for how long to record if the scrape starts `lateMs` into its interval. Go records only
 * one CPU profile at a time, so a recording must end before the next interval begins.
 */
export function recordingSeconds(intervalMs: number, lateMs: number): number {
  return Math.max(1, Math.floor((intervalMs - Math.max(1000, lateMs + 500)) / 1000));
}

/**
 * Chooses the replica that scrapes an address. If a replica comes or goes, only its own addresses
 * move. Source: Thaler and Ravishankar, "Using name-based mappings to increase hit rates" (1998).
 */
export function replicaFor(address: string, replicaIds: readonly string[]): string | undefined {
  const scores = replicaIds.map((id) => fingerprint([{ name: id, value: address }]));
  return replicaIds[scores.indexOf(scores.reduce((a, b) => (a > b ? a : b), 0n))];
}
