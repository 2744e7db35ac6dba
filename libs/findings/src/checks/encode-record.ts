import type { CheckRecord, ServiceAndType } from "./check.ts";

/** A record as JSON, with the fields that describe it in the bucket. See `FindingEntry`. */
export interface EncodedRecord extends ServiceAndType {
  readonly id: string;
  /** Whether the record is kept for as long as a regression. Release histories have it too. */
  readonly isRegression: boolean;
  readonly startMs: number;
  readonly endMs: number;
  /** Identifies the debug information that the check used. */
  readonly symbols?: string | undefined;
  readonly json: string;
}

export function encodeRecord(
  { serviceName, profileTypeId }: ServiceAndType,
  record: CheckRecord,
): EncodedRecord {
  const isRegression = record.type === "regression";
  const id = `${isRegression ? "regression " : ""}${recordId(record)}`;
  const symbols = isRegression ? record.check.symbols : "finding" in record ? record.symbols : undefined;
  return {
    serviceName,
    profileTypeId,
    id,
    // Like a regression, a release history cannot be recomputed, so it is kept.
    isRegression: isRegression || record.type === "lineage",
    symbols,
    ...extentOf(record),
    json: JSON.stringify(record),
  };
}

/**
 * Returns an ID that is unique among the checks of one service and profile type. It is stored, so
 * it must not change.
 */
export function recordId({ key, timeMs, program }: CheckRecord): string {
  return `${key} ${timeMs}${program ? ` ${JSON.stringify(program.labels)}` : ""}`;
}

function extentOf(record: CheckRecord): { startMs: number; endMs: number } {
  if (record.type === "scan") return { startMs: record.coveredFromMs, endMs: record.side.end };
  if (record.type === "lineage") return { startMs: record.links[0]!.a.start, endMs: record.timeMs };
  if (record.type === "anomaly") return { startMs: record.a.start, endMs: record.b.end };
  const { a, b, planned } = record.type === "regression" ? record.check : record;
  return { startMs: Math.min(a.start, planned.a.start), endMs: Math.max(b.end, planned.b.end) };
}
