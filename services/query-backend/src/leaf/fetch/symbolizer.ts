import { normalizeBuildId } from "@hearth/object-store";
import { plainBuildId } from "@hearth/profile";
import { stringAt, unsymbolizedMappings, type Symbols } from "@hearth/symbols";

/** Finds the debug information for the datasets of one leaf (one backend's share of a query). */
export interface Symbolizer {
  isEnabled(tenant: string): boolean;
  /**
   * Returns undefined if none of the binaries has a symbol index, which is built from its uploaded
   * debug file. An index that cannot be read does not make the call fail.
   */
  symbolizationFor(
    tenant: string,
    buildIds: readonly string[],
    signal: AbortSignal,
  ): Promise<Symbolization | undefined>;
  /** Tells the caller of the query that symbolization has failed. */
  reportFailure(error: unknown): void;
}

/** Names the native frames of one dataset. */
export interface Symbolization {
  /**
   * Identifies the symbol indexes in cache keys. It changes when a debug file is uploaded again.
   */
  readonly key: string;
  apply(symbols: Symbols, signal: AbortSignal): Promise<Symbols>;
}

/** Returns the build ID of each mapping that has unnamed frames, unless the ID is invalid. */
export function unnamedBinaries(symbols: Symbols): Map<number, string> {
  const buildIds = new Map<number, string>();
  for (const mapping of unsymbolizedMappings(symbols)) {
    const buildId = normalizeBuildId(
      plainBuildId(stringAt(symbols.strings, symbols.mappings.buildId[mapping]!)),
    );
    if (buildId !== undefined) buildIds.set(mapping, buildId);
  }
  return buildIds;
}
