import type { LimitsSource, TenantLimits } from "../../src/limits/index.ts";

/** Returns a {@link LimitsSource} that gives every tenant the same limits. */
export function fixedLimits(limits: TenantLimits): LimitsSource {
  return { limitsFor: () => limits };
}
