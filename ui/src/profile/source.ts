import type { AnalysisOptions, ProfileAnalysis } from "@hearth/analysis";

export type Graphs = Pick<ProfileAnalysis, "graph" | "callers" | "callees">;

export type SourceOptions = Omit<AnalysisOptions, "prefixes">;

/** Analyzes one profile or comparison, on the server or in the browser. */
export interface Source<Result extends Graphs = ProfileAnalysis> {
  /** A JSON value that identifies the data. Results are cached under this key. */
  readonly key: unknown;
  readonly load: (options: SourceOptions, signal?: AbortSignal) => Promise<Result>;
}
