export { detectFormat } from "./detect/detect-format.ts";
export { FormatError } from "./parsed/format-error.ts";
export { ParsedCallTree, ROOT } from "./parsed/parsed-call-tree.ts";
export type { ParsedProfile, ProfileKind } from "./parsed/parsed-profile.ts";
export { SamplesBuilder } from "./parsed/samples-builder.ts";
export { splitKindSuffix } from "./parsed/stated-kind.ts";
export { toPprof } from "./parsed/to-pprof.ts";
export { parseRecording, RECORDING_FORMATS } from "./parsers/parsers.ts";
export {
  readProfileFile,
  type ProfileFile,
  type ProfilePart,
  type ReadOptions,
} from "./read-profile-file.ts";
export { jsonMemoryProblem } from "./reading/json.ts";
export { cpuTime, memoryBytes } from "./reading/profiles.ts";
export { callTreesOf, type CallTrees, type TypedCallTree } from "./stacks/call-trees.ts";
export { measurementsOf, type Measurement, type MeasurementOptions } from "./stacks/measurements.ts";
