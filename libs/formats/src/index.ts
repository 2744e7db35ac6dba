export { FormatError } from "./format-error.ts";
export type { ParsedProfile, ParseOptions, ProfileKind } from "./parsed-profile.ts";
