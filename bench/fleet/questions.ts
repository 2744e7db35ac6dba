import type { TimeSpan } from "@hearth/block";
import { NAMESPACE_LABELS } from "@hearth/labels/identity";
import { SENDER_LABELS } from "@hearth/labels/sender-labels";

import { ANALYSIS, CPU, QUERIER } from "../system/aging/ask.ts";
import type { Question, Send } from "../system/aging/measure.ts";
import { grafanaChart, wholeFlameGraph } from "../system/aging/questions.ts";
import type { FleetBucket } from "./fleet-bucket.ts";

const UNKNOWN_SPAN = "0123456789abcdef";
const CPU_LEVELS = { profileTypeId: CPU, labelSelector: "{}", includePoints: true, skipPlaces: true };
const ALL_EVENTS = { labelSelector: "{}", includePoints: true, skipLevels: true };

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
    start: async (send) => `${await listServices(send, range)}, then ${await annotateServices(send, range)}`,
    checks: async (send) => {
      const request = { ...range, skipChecks: false };
      const cpu = await listChanges(send, { ...request, ...CPU_LEVELS });
      return `${cpu}, then ${await listChanges(send, { ...request, ...ALL_EVENTS })}`;
    },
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

/** Sends the requests after which the start page shows its list, in the same order as the UI. */
export async function listServices(send: Send, range: Range): Promise<string> {
  const labelNames = ["service_name", "__profile_type__", ...NAMESPACE_LABELS, ...SENDER_LABELS];
  await send([`${QUERIER}/GetProfileStats`, {}]);
  const [note] = await Promise.all([
    listChanges(send, { ...range, ...CPU_LEVELS, skipChecks: true }),
    send([`${QUERIER}/Series`, { labelNames, start: range.start, end: range.end - 1 }]),
  ]);
  return note;
}

/** Sends the request with which the start page then adds the events of all types and places. */
export function annotateServices(send: Send, range: Range): Promise<string> {
  return listChanges(send, { ...range, ...ALL_EVENTS, skipChecks: true });
}

async function listChanges(send: Send, request: object): Promise<string> {
  const { services = [], pendingChecks = 0 } = await send<{ services?: unknown[]; pendingChecks?: number }>([
    `${ANALYSIS}/ListChanges`,
    request,
  ]);
  return `${services.length} rows with ${pendingChecks} pending checks`;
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
