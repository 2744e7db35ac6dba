export { AdaptivePlacement, type PlacementRule, type AdaptationLimits } from "./adaptive-placement.ts";
export { jumpHash, hashKey, place, type PlacementPolicy } from "./place.ts";
export { loadOf, ShardDemand } from "./shard-demand.ts";
export { latestShardCount, shardCountAt, withShardCount, type ShardSchedule } from "./shard-schedule.ts";
export { slotTable, type SlotTable, type Writer } from "./slot-table.ts";
