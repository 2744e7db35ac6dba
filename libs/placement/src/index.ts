export { AdaptivePlacement, type PlacementRule } from "./adaptive-placement.ts";
export type { AdaptationLimits } from "./dataset-load.ts";
export { jumpHash } from "./jump-hash.ts";
export { hashKey, place, type PlacementPolicy } from "./place.ts";
export { slotTable, type SlotTable, type Writer } from "./slot-table.ts";
