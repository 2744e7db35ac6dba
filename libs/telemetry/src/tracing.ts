import type { TracingPlan } from "./tracing-plan.ts";
import type { TracingDeps } from "./tracing-sdk.ts";

/**
 * Starts exporting this process's spans. Disposing the result flushes any spans that are still
 * buffered. The SDK is imported lazily, so processes that do not use tracing never load it.
 */
export async function startTracing(plan: TracingPlan, deps: TracingDeps): Promise<AsyncDisposable> {
  for (const problem of plan.warnings) deps.logger.warn("tracing", { problem });
  const { installTracing } = await import("./tracing-sdk.ts");
  return installTracing(plan, deps);
}
