import type { PlacementRule } from "@hearth/placement";
import type { Clock } from "@hearth/runtime";
import { gauge, type Logger, type MetricRegistry } from "@hearth/telemetry";
import type { PlacementRouter } from "./placement-router.ts";

export interface RulePollingDeps {
  readonly router: Pick<PlacementRouter, "setRules">;
  /** Sends the current placement rules to the metastore's leader, and returns the updated rules. */
  readonly poll: (rules: PlacementRule[], signal: AbortSignal) => Promise<PlacementRule[]>;
  readonly clock: Clock;
  readonly registry: MetricRegistry;
  readonly logger: Logger;
}

/**
 * Polls the metastore for placement rules, which spread busy services over several shards, and
 * passes them to the router, until `stop` is aborted. While the metastore is down, the router keeps
 * using the most recent rules.
 */
export async function followRulesUntil(
  deps: RulePollingDeps,
  intervalMs: number,
  stop: AbortSignal,
): Promise<void> {
  const { ruleCount } = deps.registry.define({
    ruleCount: gauge("adaptive_placement_rules", "Number of datasets whose load needs more than one shard."),
  });
  let rules: PlacementRule[] = [];
  let hasFailed = false;
  for (;;) {
    try {
      rules = await deps.poll(rules, stop);
      deps.router.setRules(rules);
      ruleCount.set(rules.length);
      hasFailed = false;
    } catch (error) {
      stop.throwIfAborted();
      if (!hasFailed)
        deps.logger.warn("placement cannot adapt to the load; if this lasts, check -metastore.address", {
          error,
        });
      hasFailed = true;
    }
    await deps.clock.sleep(intervalMs, stop);
  }
}
