/**
 * Tells whether a profile type measures something that exists at a point in time, such as the live
 * heap. Such values are averaged, because their sum over time has no meaning.
 */
export function isGauge(profileTypeId: string): boolean {
  return /^[^:]*:(?:inuse[_-]\w+|live|live_bytes|goroutines?|goroutineleak|threadcreate|space|objects):/u.test(
    profileTypeId,
  );
}
