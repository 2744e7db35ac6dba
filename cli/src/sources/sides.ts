import { sidesOfVersion, ServerSource, type Sides, type Source } from "@hearth/reports";
import { Option, type Argument } from "commander";
import { usageError } from "../define-command.ts";
import { rethrowAsUsage, sourceArgument, type SourceFlags, type Sources } from "./sources.ts";

export interface SideFlags extends SourceFlags {
  readonly release?: string | true;
  readonly aFrom?: string;
  readonly aTo?: string;
}

export function sideArguments(): Argument[] {
  return [sourceArgument("<a>", "the older source"), sourceArgument("[b]", "the newer source")];
}

export function sideOptions(): Option[] {
  return [
    new Option(
      "--release [version]",
      "compare a release of the service A with its predecessor (default: the latest)",
    ).conflicts(["aFrom", "aTo"]),
    new Option("--a-from <time>", "the start of A, if it has its own period"),
    new Option("--a-to <time>", "the end of A (default: the start of B)"),
  ];
}

/** Opens the two sides of a comparison, A (older) and B. Each is a service, selector or file. */
export async function openSides(
  [a = "", b]: readonly string[],
  flags: SideFlags,
  sources: Sources,
): Promise<Sides<Source>> {
  const { release, aFrom, aTo, type } = flags;
  if (release !== undefined) {
    if (b !== undefined) throw usageError("with --release, give only the service");
    const { server } = sources;
    const version = release === true ? undefined : release;
    const sides = await sidesOfVersion(server, { name: a, type, range: sources.range() }, version).catch(
      rethrowAsUsage,
    );
    return { a: await ServerSource.open(server, sides.a), b: await ServerSource.open(server, sides.b) };
  }
  const hasPeriod = aFrom !== undefined || aTo !== undefined;
  if (b === undefined && !hasPeriod)
    throw usageError("give a second source; a service may have --release or --a-from instead");
  const older = await sources.open(
    a,
    hasPeriod ? { from: aFrom, to: aTo ?? String(sources.range().fromMs) } : {},
  );
  return { a: older, b: await sources.open(b ?? a, { type: older.type.id }) };
}
