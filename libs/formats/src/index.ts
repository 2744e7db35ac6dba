export { detectFormat } from "./detect/detect-format.ts";
export { FormatError } from "./parsed/format-error.ts";
export type { ParsedProfile } from "./parsed/parsed-profile.ts";
export { splitKindSuffix } from "./parsed/stated-kind.ts";
export { parseRecording, RECORDING_FORMATS } from "./parsers/parsers.ts";
export {
  readProfileFile,
  type ProfileFile,
  type ProfilePart,
  type ReadOptions,
} from "./read-profile-file.ts";
export { callTreesOf, type CallTrees, type TypedCallTree } from "./stacks/call-trees.ts";
export { measurementsOf, type Measurement, type MeasurementOptions } from "./stacks/measurements.ts";
