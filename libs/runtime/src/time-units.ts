export const SECOND_MS = 1_000;
export const MINUTE_MS = 60 * SECOND_MS;
export const HOUR_MS = 60 * MINUTE_MS;
/** A day in UTC. In a zone with daylight saving time, two days of the year differ from it. */
export const DAY_MS = 24 * HOUR_MS;
