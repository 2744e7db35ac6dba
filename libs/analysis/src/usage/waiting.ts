import { KNOWN_TYPES, knownType, usualName } from "@hearth/labels/known-types";

const WAITING_NAMES = new Set(["mutex", "block", "off_cpu", "wall"]);

/**
 * Tells whether a profile type measures waiting: for locks, off the CPU, or as part of wall time.
 * Waiting does not grow in proportion to the load, as CPU time does.
 */
export function isWaiting(profileTypeId: string): boolean {
  const type = knownType(profileTypeId);
  if (type === KNOWN_TYPES.delay || type === KNOWN_TYPES.contentions) return true;
  return WAITING_NAMES.has(usualName(profileTypeId));
}
