export { chooseFormat, type FileFormat } from "./detect/choose-format.ts";
export { detectFormat } from "./detect/detect-format.ts";
export { FormatError } from "./parsed/format-error.ts";
export { parseRecording, type RecordingFormat, type RecordingOptions } from "./parsers/parsers.ts";
export type { ParsedProfile } from "./parsed/parsed-profile.ts";
export { splitByTime } from "./parsed/split-profile.ts";
export { splitKindSuffix } from "./parsed/stated-kind.ts";
export { toPprof } from "./parsed/to-pprof.ts";
