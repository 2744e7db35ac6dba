export { canonicalLocations, HAS_FUNCTIONS } from "./canonical-locations.ts";
export { checkNotEmpty, InvalidPprofError, openPprof } from "./open-pprof.ts";
export type { Demangle } from "./function-names.ts";
export { normalizePprof, type NormalizeResult } from "./normalize-pprof.ts";
export { BASE_LABEL, countsSamples } from "./negative-values.ts";
export type { WorkingProfile } from "./working-profile.ts";
