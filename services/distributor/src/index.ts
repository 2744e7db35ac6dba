export type { KnownDistributors } from "./arrivals/arrival-collector.ts";
export { arrivalsService } from "./arrivals/arrivals-service.ts";
export { distributorSettings, type DistributorSettings } from "./config.ts";
export {
  adaptationLimitsOf,
  followRulesUntil,
  PlacementRouter,
  type RulePollingDeps,
} from "./deliver/placement-router.ts";
export type { KnownWriter, Router, SegmentWriterClient, ShardWriters } from "./deliver/writer-client.ts";
export { DistributorService } from "./service.ts";
