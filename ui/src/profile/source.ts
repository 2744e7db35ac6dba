import type { AnalysisOptions, ProfileAnalysis } from "@hearth/analysis";

import { analysis } from "../api/client.ts";
import { analysisFields, type Selection } from "../selection/selection.ts";

export type Graphs = Pick<ProfileAnalysis, "graph" | "callers" | "callees" | "estimate">;

export type SourceOptions = Omit<AnalysisOptions, "prefixes">;

/** Analyzes one profile or comparison, on the server or in the browser. */
export interface Source<Result extends Graphs = ProfileAnalysis> {
  /** A JSON value that identifies the data. Results are cached under this key. */
  readonly key: unknown;
  /** The stored profiles (B in a comparison). A local file has none, and so no lines or filters. */
  readonly selection?: Selection;
  readonly load: (options: SourceOptions, signal?: AbortSignal) => Promise<Result>;
}

/** @param showsIdle - whether the server includes idle threads in a type that measures waiting. */
export function serverSource(selection: Selection, showsIdle = false): Source {
  const fields = analysisFields(selection);
  const key = showsIdle ? { ...fields, filter: { ...fields.filter, includeIdle: true } } : fields;
  return {
    key,
    selection,
    load: (options, signal) => analysis("analyzeProfile", { ...key, options }, signal),
  };
}
