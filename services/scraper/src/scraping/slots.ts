/*
 * Time is divided into slots of one interval, in each of which a target is scraped once. Slots
 * depend only on the wall clock and the target's address, so all replicas agree on them without
 * talking to each other. A profile covers one slot and has its start as its time. If two replicas
 * scrape the same slot during a handover, both push it with the same `slot:` ID, so it counts once.
 */
import { fingerprint } from "@hearth/labels";

/** Returns the start of the first slot after `afterMs`. The hash spreads targets over time. */
export function nextSlotMs(address: string, intervalMs: number, afterMs: number): number {
  const offsetMs = Number(fingerprint([{ name: "slot", value: address }]) % BigInt(intervalMs));
  return (Math.floor((afterMs - offsetMs) / intervalMs) + 1) * intervalMs + offsetMs;
}

/**
 * Returns for how long to record if the scrape starts `lateMs` into its slot. Go records only one
 * CPU profile at a time, so a recording must end before the next slot begins.
 */
export function recordingSeconds(intervalMs: number, lateMs: number): number {
  return Math.max(1, Math.floor((intervalMs - Math.max(1000, lateMs + 500)) / 1000));
}

/**
 * Chooses the replica that scrapes an address. If a replica comes or goes, only its own addresses
 * move. Source: Thaler and Ravishankar, "Using name-based mappings to increase hit rates" (1998).
 */
export function ownerOf(address: string, replicaIds: readonly string[]): string | undefined {
  const scores = replicaIds.map((id) => fingerprint([{ name: id, value: address }]));
  return replicaIds[scores.indexOf(scores.reduce((a, b) => (a > b ? a : b), 0n))];
}
