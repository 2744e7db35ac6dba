import type { CheckRecord, Subject } from "./check.ts";

/**
 * A record as JSON, with the fields of `FindingEntry` in `@hearth/tenant-store` that describe it.
 */
export interface EncodedRecord extends Subject {
  readonly id: string;
  readonly isRegression: boolean;
  readonly startMs: number;
  readonly endMs: number;
  readonly symbols?: string | undefined;
  readonly json: string;
}

export function encodeRecord({ serviceName, profileTypeId }: Subject, record: CheckRecord): EncodedRecord {
  const isRegression = record.type === "regression";
  const id = `${isRegression ? "regression " : ""}${topicId(record)}`;
  const symbols = isRegression ? record.check.symbols : "finding" in record ? record.symbols : undefined;
  return {
    serviceName,
    profileTypeId,
    id,
    // Like a regression, a lineage (a list of past releases) cannot be recomputed, so it is kept.
    isRegression: isRegression || record.type === "lineage",
    symbols,
    ...extentOf(record),
    json: JSON.stringify(record),
  };
}

export function topicId({ key, timeMs, program }: CheckRecord): string {
  return `${key} ${timeMs}${program ? ` ${JSON.stringify(program.labels)}` : ""}`;
}

function extentOf(record: CheckRecord): { startMs: number; endMs: number } {
  if (record.type === "scan") return { startMs: record.coveredFromMs, endMs: record.side.end };
  if (record.type === "lineage") return { startMs: record.links[0]!.a.start, endMs: record.timeMs };
  const { a, b, planned = { a, b } } = record.type === "regression" ? record.check : record;
  return { startMs: Math.min(a.start, planned.a.start), endMs: Math.max(b.end, planned.b.end) };
}
