import type { QueryFrontend } from "../query-frontend.ts";

export interface AnalysisFrontend extends QueryFrontend {
  /** Returns the value of a tenant's stored setting, or undefined if it has none. */
  readonly tenantSetting: (tenant: string, name: string, signal: AbortSignal) => Promise<string | undefined>;
}
