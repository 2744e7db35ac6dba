import type { TimeSpan } from "@hearth/block";
import { NAMESPACE_LABELS } from "@hearth/labels/identity";
import { SENDER_LABELS } from "@hearth/labels/sender-labels";

import { ANALYSIS, CPU, QUERIER } from "../system/aging/ask.ts";
import type { Question, Send } from "../system/aging/measure.ts";
import { grafanaChart, wholeFlameGraph } from "../system/aging/questions.ts";
import type { FleetBucket } from "./fleet-bucket.ts";

const UNKNOWN_SPAN = "0123456789abcdef";

interface Range {
  readonly start: number;
  readonly end: number;
}

export function fleetQuestions(
  bucket: FleetBucket,
  { startMs: start, endMs: end }: TimeSpan,
): Record<string, Question> {
  const range = { start, end };
  const all = { profileTypeID: CPU, labelSelector: "{}", start, end: end - 1 };
  return {
    start: async (send) => {
      const labelNames = ["service_name", "__profile_type__", ...NAMESPACE_LABELS, ...SENDER_LABELS];
      await send([`${QUERIER}/GetProfileStats`, {}]);
      await send([`${QUERIER}/Series`, { labelNames, start, end: end - 1 }]);
      const note = await listChanges(send, { ...range, skipChecks: true });
      await send([`${ANALYSIS}/ListOutliers`, range]);
      return note;
    },
    checks: (send) => listChanges(send, { ...range, skipChecks: false }),
    functions: async (send) => {
      const { functions } = await send<{ functions?: unknown[] }>([
        `${ANALYSIS}/ListTopFunctions`,
        { ...range, measure: "self" },
      ]);
      if (!functions?.length) throw new Error("no functions are listed");
      return `${functions.length} functions`;
    },
    flame: wholeFlameGraph(
      [`${QUERIER}/SelectMergeStacktraces`, all],
      bucket.cores * (end - Math.max(start, bucket.startMs)),
      { accept: "*/*; prefer-sdk=true" },
    ),
    grafana: grafanaChart({ ...all, groupBy: ["service_name"], step: Math.max(15, (end - start) / 720_000) }),
    span: (send) => searchSpan(send, range, bucket.spanId ?? UNKNOWN_SPAN),
    "no-span": (send) => searchSpan(send, range, UNKNOWN_SPAN),
  };
}

/** The start page asks about CPU time, and then for the findings of all other types. */
async function listChanges(send: Send, request: Range & { readonly skipChecks: boolean }): Promise<string> {
  const notes: string[] = [];
  for (const scope of [
    { profileTypeId: CPU, labelSelector: "{}", includePoints: true },
    { skipLevels: true },
  ]) {
    const { services = [], pendingChecks = 0 } = await send<{ services?: unknown[]; pendingChecks?: number }>(
      [`${ANALYSIS}/ListChanges`, { ...request, ...scope }],
    );
    notes.push(`${services.length} rows with ${pendingChecks} pending checks`);
  }
  return notes.join(", then ");
}

async function searchSpan(send: Send, range: Range, spanId: string): Promise<string> {
  const { profileCount = 0 } = await send<{ profileCount?: number }>([
    `${ANALYSIS}/ListProfiles`,
    { ...range, filter: { spanIds: [spanId] } },
  ]);
  if ((profileCount === 0) !== (spanId === UNKNOWN_SPAN))
    throw new Error(`wrong number of profiles: ${profileCount}`);
  return `${profileCount} profiles`;
}
