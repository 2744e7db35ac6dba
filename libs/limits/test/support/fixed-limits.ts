import type { LimitsSource, TenantLimits } from "../../src/index.ts";

/** Returns a {@link LimitsSource} that gives every tenant the same limits. */
export function fixedLimits(limits: TenantLimits): LimitsSource {
  return { limitsFor: () => limits };
}
