import type { HistoryReport, LabelTotalsReport, LineCosts, ProfileAnalysis } from "@hearth/analysis";
import type {
  Acceptance,
  ChangeReport,
  Comparison,
  OutlierReport,
  PeakExplanation,
  ServiceFinding,
} from "@hearth/findings";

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
  readonly listOutliers: OutlierReport;
  readonly listFindings: { readonly findings: readonly ServiceFinding[] };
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
 * with dots, count a program twice if an eBPF profiler records it besides its SDK, and add up the
 * instances in the chart of a gauge.
 */
export const CLIENT_ACCEPT = "*/*; allow-utf8-labelnames=true; prefer-sdk=true; hearth-charts=true";

/**
 * The server's responses when a client offers to upload a debug file. The protocol has no code for
 * them, so these texts are its constants and must not change. Alloy asks again later only after
 * `in_progress`, profilecli fails only after `disabled`, and our CLI skips a file only after
 * `exists` or `exists_without_lines`.
 */
export const DEBUG_UPLOAD_REASONS = {
  in_progress:
    "A previous upload is still in-progress and not stale yet (only stale uploads can be retried).",
  disabled: "DebugInfo upload disabled",
  granted: "The server does not have this file yet.",
  exists: "The file already exists.",
  exists_without_lines:
    "The file already exists, but has no usable DWARF. To replace it, upload a better file under another name, or delete it first.",
  no_build_id: "Files without a GNU build ID are not stored.",
} as const;
