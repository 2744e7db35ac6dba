import { quoteValue } from "./kind.ts";

/** A flag as given on the command line. */
export interface GivenFlag {
  readonly name: string;
  /** The flag's value, or `undefined` if the flag was given without a value, as in `-version`. */
  readonly value: string | undefined;
}

/**
 * Determines whether a flag consumes the next argument as its value. A `value` flag does and a
 * `bool` flag does not. An `unknown` flag consumes the next argument unless the argument starts
 * with a dash.
 */
export type FlagShape = "bool" | "value" | "unknown";

/**
 * Parses a command line using Go's flag syntax. A flag starts with one or two dashes and is written
 * as `-name=value` or `-name value`. Boolean flags never consume the next argument, so they must be
 * turned off with `-name=false`.
 */
export function parseFlags(
  argv: readonly string[],
  shapeOf: (name: string) => FlagShape,
): { flags: GivenFlag[]; problems: string[] } {
  const flags: GivenFlag[] = [];
  const problems: string[] = [];
  for (let index = 0; index < argv.length; index++) {
    const argument = argv[index] ?? "";
    const match = /^--?([^-=][^=]*)(?:=(.*))?$/su.exec(argument);
    if (match === null) {
      problems.push(`unexpected argument: ${quoteValue(argument)} (flags begin with a dash)`);
      continue;
    }
    const [, name = "", value] = match;
    const next = argv[index + 1];
    if (value === undefined && takesNext(shapeOf(name), next)) {
      flags.push({ name, value: next });
      index++;
    } else {
      flags.push({ name, value });
    }
  }
  return { flags, problems };
}

function takesNext(shape: FlagShape, next: string | undefined): boolean {
  if (next === undefined || shape === "bool") return false;
  return shape === "value" || !next.startsWith("-");
}
