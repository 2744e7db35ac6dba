/**
 * Tells whether a profile type measures waiting: for locks, off the CPU, or as part of wall time.
 * Waiting does not grow in proportion to the load, as CPU time does.
 */
export function isWaiting(profileTypeId: string): boolean {
  return /^(?:mutex|block|off_cpu):|^wall:(?!cpu:)|^[^:]*:(?:wall|delay|contentions):/u.test(profileTypeId);
}
