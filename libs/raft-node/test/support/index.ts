export { leaderFacts } from "../admin/support/leader-facts.ts";
export { HastyClock } from "../transport/support/hasty-clock.ts";
