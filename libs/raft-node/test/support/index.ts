export { leaderFacts } from "../admin/support/leader-facts.ts";
export { FaultyDirectory } from "./faulty-directory.ts";
export { FaultyKvDisk } from "./faulty-kv-disk.ts";
export { FUTURE_COMMAND, ListMachine } from "./list-machine.ts";
export { turns } from "./simulated-node.ts";
export { snapshotHeader, storeIn, writeSnapshotTo } from "./snapshots.ts";
export { HastyClock } from "../transport/support/hasty-clock.ts";
