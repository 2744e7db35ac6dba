import type { AnalysisOptions, ProfileAnalysis } from "@hearth/analysis";
import type { StackFormat } from "@hearth/formats/output/stacks";

import { analysis } from "../api/client.ts";
import { analysisFields, type Selection } from "../selection/selection.ts";

export type Graphs = Pick<ProfileAnalysis, "graph" | "callers" | "callees" | "estimate">;

export type SourceOptions = Omit<AnalysisOptions, "prefixes">;

/** One sample type of a file that is open in the browser. */
export interface LocalFile {
  readonly name: string;
  readonly typeId: string;
  readonly write: (format: StackFormat, caption: string) => Promise<Blob>;
}

/** Analyzes one profile or comparison, on the server or in the browser. */
export interface Source<Result extends Graphs = ProfileAnalysis> {
  /** A JSON value that identifies the data. Results are cached under this key. */
  readonly key: unknown;
  /** The stored profiles (B in a comparison). A local file has none, and so no filters. */
  readonly selection?: Selection;
  /** Side A of a comparison. */
  readonly baseline?: Selection;
  readonly file?: LocalFile;
  readonly load: (options: SourceOptions, signal?: AbortSignal) => Promise<Result>;
}

export function serverSource(selection: Selection): Source {
  const key = analysisFields(selection);
  return {
    key,
    selection,
    load: (options, signal) => analysis("analyzeProfile", { ...key, options }, signal),
  };
}
