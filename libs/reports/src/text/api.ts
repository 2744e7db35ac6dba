import type {
  HistoryReport,
  LabelTotalsReport,
  LineCosts,
  ProfileAnalysis,
  TopFunctions,
} from "@hearth/analysis";
import type { Acceptance, ChangeReport, Comparison, PeakExplanation, ServiceFinding } from "@hearth/findings";

/**
 * The JSON form of a generated protobuf message, as the server sends it. Fields with default values
 * are omitted. 64-bit integers, bytes (base64) and enums (full value names) are strings.
 */
export type Json<Message> = Encoded<Message, string>;

/** The JSON form of a request, in which 64-bit integers may also be numbers. */
export type RequestJson<Message> = Encoded<Message, string | number>;

/**
 * The response type of each method. Unlike other services, AnalysisService also sends fields that
 * have default values, so these types are used instead of `Json`, where every field is optional.
 */
export interface AnalysisResponses {
  readonly acceptRelease: { readonly acceptance: Acceptance };
  readonly analyzeProfile: ProfileAnalysis;
  readonly compareProfiles: Comparison;
  readonly explainPeak: PeakExplanation;
  readonly getFunctionHistory: HistoryReport;
  readonly getLabelTotals: LabelTotalsReport;
  readonly getLineCosts: LineCosts;
  readonly listAcceptances: { readonly acceptances: readonly Acceptance[] };
  readonly listChanges: ChangeReport;
  readonly listFindings: { readonly findings: readonly ServiceFinding[] };
  readonly listTopFunctions: TopFunctions;
  readonly undoAcceptance: object;
}

type Encoded<T, Int64> = T extends bigint
  ? Int64
  : T extends Uint8Array
    ? string
    : T extends number
      ? NumberOrEnum<T>
      : T extends readonly (infer Item)[]
        ? readonly Encoded<Item, Int64>[]
        : T extends object
          ? { readonly [Field in Exclude<keyof T, `$${string}`>]?: Encoded<T[Field], Int64> | undefined }
          : T;

type NumberOrEnum<T> = number extends T ? number : string;

/**
 * The `Accept` header of the UI, the CLI and MCP. Without its options, the server would hide labels
 * with dots, count a program twice if an eBPF profiler records it besides its SDK, and sum a
 * gauge's chart over instances instead of averaging it. See docs/concepts/charts.md#gauges.
 */
export const CLIENT_ACCEPT = "*/*; allow-utf8-labelnames=true; prefer-sdk=true; hearth-charts=true";

/** The response to `ShouldInitiateUpload` has this header if the server already has the file. */
export const FILE_EXISTS_HEADER = "x-hearth-file-exists";

/** Our clients show warnings, so they prefer the rest of a result to an error for a lost block. */
export const ALLOW_PARTIAL = { "x-hearth-allow-partial": "true" } as const;
