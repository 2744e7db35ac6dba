export {
  type IngestHints,
  type PrepareInput,
  type PrepareLimits,
  type PushedProfile,
  type Relabel,
  type Relabeling,
} from "./prepare-input.ts";
export { preparePprof } from "./prepare-pprof.ts";
export type { PrepareCounts, PreparedProfile, RejectedProfile } from "./prepared-profile.ts";
