/** Marks a point without profiles, because JSON has no NaN. */
export const NO_PROFILES = -1;
