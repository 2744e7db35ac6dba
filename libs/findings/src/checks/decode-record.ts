/**
 * The stored form of a {@link CheckRecord}. It is part of the format of a tenant's findings, so read
 * docs/contributing/change-a-stored-format.md before you change it.
 */
import * as z from "zod";

import { type Verdict, VERDICTS } from "../verdicts.ts";
import type { CheckRecord } from "./check.ts";

const [text, number, flag] = [z.string(), z.number(), z.boolean()];
const texts = z.array(text);
const labels = z.record(text, text);
/** JSON writes null for a result that is infinite or not a number. */
const measured = number.nullable().transform((value) => value ?? 0);

const estimate = { change: measured, changeLow: measured, changeHigh: measured };
const sourceLine = z.object({ functionName: text, file: text, line: number });
const drift = z.object({ sinceVersion: text, version: text, releaseCount: number });

const cause = sourceLine.extend({
  ...estimate,
  callee: text,
  reachedFrom: sourceLine.exactOptional(),
  library: z.object({ name: text, oldVersion: text, newVersion: text }).exactOptional(),
  isCollector: flag.exactOptional(),
});

const explanation = z.object({
  amount: z.object({ profileTypeId: text, a: measured, b: measured }),
  callPath: z.object({ frames: texts, change: measured.exactOptional(), isEven: flag }).exactOptional(),
  line: sourceLine.exactOptional(),
});

const finding = z.object({
  ...estimate,
  verdict: z.enum(Object.keys(VERDICTS) as Verdict[]),
  headline: text,
  detail: text,
  summary: text,
  explanation: explanation.exactOptional(),
  loadChange: measured,
  causes: z.array(cause),
  relatedName: text,
  smallestVisibleChange: measured,
  smallestVisibleChangeInLargest: measured,
  isSideBySide: flag,
  isSampled: flag.exactOptional(),
  mayBeTraffic: flag.exactOptional(),
  commitsUrl: text.exactOptional(),
  drift: drift.exactOptional(),
  allocator: cause.exactOptional(),
});

const selection = z.object({ labelSelector: text, start: number, end: number });
const side = selection.extend({ version: text.exactOptional(), profileCount: number });
const recordKey = z.object({
  key: text,
  timeMs: number,
  program: z.object({ labels, name: text }).exactOptional(),
});
const outcome = { pool: labels.optional(), isWidespread: flag.optional(), finding };

const comparison = recordKey.extend({
  ...outcome,
  type: z.enum(["release", "step", "recovery", "drift"]),
  a: side,
  b: side,
  planned: z.object({ a: side, b: side }),
  isComplete: flag.exactOptional(),
  breaksMs: z.array(measured).exactOptional(),
  release: z.object({ label: text, version: text, previousVersion: text, timeMs: number }).exactOptional(),
  isSoleVersion: flag.exactOptional(),
  skippedVersions: texts.exactOptional(),
  drift: drift.exactOptional(),
  earlier: z.object({ ...outcome, a: selection, b: selection }).exactOptional(),
  ownCode: text.exactOptional(),
  symbols: text.optional(),
  isIncomplete: z.literal(true).optional(),
});

const changePoint = z.object({
  timeMs: number,
  beforeEndMs: number,
  afterStartMs: number,
  isRise: flag,
  beforeStartMs: number.exactOptional(),
});

const scan = recordKey.extend({
  type: z.literal("scan"),
  side,
  coveredFromMs: number,
  cuts: z.array(changePoint),
  isIncomplete: z.literal(true).optional(),
});

const regression = recordKey.extend({
  type: z.literal("regression"),
  check: comparison,
  endMs: number,
  lastSeenMs: number,
  pauseMs: number.exactOptional(),
});

const releaseHistory = recordKey.extend({
  type: z.literal("lineage"),
  links: z.array(z.object({ a: side, version: text, timeMs: number, count: number, isBreak: flag })).min(1),
});

export const recordSchema: z.ZodType<CheckRecord> = z.discriminatedUnion("type", [
  comparison,
  scan,
  regression,
  releaseHistory,
]);

/** This adds the records that are never stored. */
const knownSchema: z.ZodType<CheckRecord> = z.union([
  recordSchema,
  recordKey.extend({
    ...explanation.omit({ amount: true }).shape,
    type: z.literal("anomaly"),
    a: selection,
    b: selection,
    isAgainstPeers: flag,
  }),
]);

/** Decodes the record of each entry. An invalid one is left out, so that its check runs again. */
export function withRecords<Entry extends { readonly json: string }>(
  entries: readonly Entry[],
): (Entry & { readonly record: CheckRecord })[] {
  return entries.flatMap((entry) => {
    const record = decodeJson(entry.json, knownSchema);
    return record ? { ...entry, record } : [];
  });
}

/**
 * Parses JSON that matches a schema. The result is the JSON as it was stored, and not the schema's
 * copy, so that a record that has not changed is encoded as the same text again.
 */
export function decodeJson<T>(json: string, schema: z.ZodType<T>): T | undefined {
  try {
    const value: unknown = JSON.parse(json);
    return schema.safeParse(value).success ? (value as T) : undefined;
  } catch {
    return undefined;
  }
}
