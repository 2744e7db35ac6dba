export { chooseFormat, type FileFormat } from "./choose-format.ts";
export { detectFormat } from "./detect-format.ts";
export { FormatError } from "./format-error.ts";
export { parseRecording, type RecordingFormat, type RecordingOptions } from "./parse-recording.ts";
export type { ParsedProfile } from "./parsed-profile.ts";
export { splitByTime } from "./split-profile.ts";
export { splitKindSuffix } from "./stated-kind.ts";
export { toPprof } from "./to-pprof.ts";
