/*
 * The progress of a tenant's rules, and the pure steps that change it.
 *
 * A rule turns each window of profile time into samples. A remote write receiver accepts a series'
 * newest sample again if it is unchanged, but rejects another value for the same time, and any
 * older sample. Each sample therefore counts exactly once if:
 *
 * 1. a window's samples are stored before they are sent, and never change afterwards;
 * 2. no window is evaluated while stored samples still wait for the receiver;
 * 3. each window of a rule starts where the previous one ended.
 *
 * Each rule has its own position (`endMs`), so that one whose query fails does not hold up the
 * others. The series of two rules always differ in their rule ID, so they may share a request.
 */
import { hash } from "node:crypto";
import type { RecordingRule } from "@hearth/tenant-store/rules";
import * as z from "zod";

const sampleSchema = z.object({
  /** Names and values alternate, sorted by name. The metric's name is the label `__name__`. */
  labels: z.array(z.string()),
  value: z.number(),
});

const timedMessageSchema = z.object({ text: z.string(), timeMs: z.number() });

/** A recorded window whose query is repeated, to find late profiles. */
const watchedSchema = z.object({
  /** See {@link definitionOf}. */
  definition: z.string(),
  startMs: z.number(),
  endMs: z.number(),
  total: z.number(),
  evaluatedMs: z.number(),
  /** When to repeat the query. If its total then exceeds `total`, profiles have arrived late. */
  dueMs: z.number(),
});

const ruleSchema = z.object({
  id: z.string(),
  /** Everything before this time has been evaluated or skipped. It is the time of `samples`. */
  endMs: z.number(),
  samples: z.array(sampleSchema),
  /** True while the receiver has not acknowledged `samples`. */
  isPending: z.boolean(),
  /** The latest window, and possibly an older one that is still checked for late profiles. */
  watched: z.array(watchedSchema).optional(),
  /** Since this time, all results of the rule's queries have been incomplete. */
  incompleteSinceMs: z.number().optional(),
  /** Names the stage at which the last attempt failed, if it did. */
  failure: z.enum(["query", "window", "delivery"]).optional(),
  /** Counts consecutive queries that took too much time or memory. Any other result clears it. */
  overruns: z.object({ definition: z.string(), count: z.number(), pausedUntilMs: z.number() }).optional(),
  success: z.object({ endMs: z.number(), seriesCount: z.number() }).optional(),
  error: timedMessageSchema.optional(),
  warning: timedMessageSchema.optional(),
});

export const progressSchema = z.object({
  /** This random text changes with every write. */
  revision: z.string(),
  /** The ID of the process that wrote last. It gets the first try at the next window. */
  ruler: z.string(),
  rules: z.array(ruleSchema),
  /** The latest `endMs` of any removed rule. It keeps a recreated rule from repeating a window. */
  retiredEndMs: z.number(),
});

export type Sample = z.infer<typeof sampleSchema>;
export type WatchedWindow = z.infer<typeof watchedSchema>;
export type RuleProgress = z.infer<typeof ruleSchema>;
export type Progress = z.infer<typeof progressSchema>;

export const NO_PROGRESS: Progress = { revision: "", ruler: "", rules: [], retiredEndMs: 0 };

/**
 * How long a rule waits for a complete result. The cause may be permanent, as with a corrupt block,
 * so the rule then records what it gets, with a warning.
 */
const INCOMPLETE_WAIT_MS = 10 * 60_000;

/** A rule is paused when this many of its queries in a row were too expensive. */
const MAX_OVERRUNS = 3;
/** The pause doubles with each further overrun. */
const FIRST_PAUSE_MS = 5 * 60_000;
const MAX_PAUSE_MS = 30 * 60_000;

/**
 * A position this far in the future stems from a wrong clock. Prometheus rejects such samples, so
 * the rule can go back without contradicting an accepted sample.
 */
const MAX_AHEAD_MS = 10 * 60_000;

export interface Timing {
  readonly nowMs: number;
  readonly intervalMs: number;
  readonly delayMs: number;
  readonly maxCatchUpMs: number;
}

/** A range of profile time that includes its start and excludes its end. */
export interface Window {
  readonly startMs: number;
  readonly endMs: number;
}

export type Evaluation =
  | {
      readonly type: "samples";
      readonly samples: Sample[];
      readonly watched: WatchedWindow[];
      readonly warning: string | undefined;
      /** Whether the query has warned about its result, for example because it left out a block. */
      readonly isIncomplete: boolean;
    }
  /** The window can never be recorded. */
  | { readonly type: "invalid"; readonly problem: string }
  /** The query took too much time or memory. `definition` changes whenever the query does. */
  | { readonly type: "overran"; readonly problem: string; readonly definition: string }
  /** A later attempt may succeed. */
  | { readonly type: "failed"; readonly problem: string };

export type Delivery =
  | { readonly type: "accepted" }
  /** The receiver will never accept these samples. */
  | { readonly type: "rejected"; readonly problem: string }
  /** The samples may or may not have arrived. */
  | { readonly type: "failed"; readonly problem: string };

/** The first window after a change of the interval is shorter, so that its end is aligned. */
export function nextWindow({ endMs }: Pick<RuleProgress, "endMs">, { intervalMs }: Timing): Window {
  return { startMs: endMs, endMs: alignDown(endMs, intervalMs) + intervalMs };
}

/** Returns the end of the newest window that may be evaluated. */
export function dueEndMs({ nowMs, delayMs, intervalMs }: Timing): number {
  return alignDown(nowMs - delayMs, intervalMs);
}

/** Returns the time at which a rule's oldest unfinished window became due, or will become due. */
export function dueSinceMs(rule: RuleProgress, timing: Timing): number {
  return (rule.isPending ? rule : nextWindow(rule, timing)).endMs + timing.delayMs;
}

/** Returns the time of the oldest sample that is worth delivering. */
export function oldestEndMs(timing: Timing): number {
  // However long a tenant's delay is, its newest windows are not too old.
  return Math.min(timing.nowMs - timing.maxCatchUpMs, dueEndMs(timing) - timing.intervalMs);
}

/**
 * Makes the progress list exactly the rules in `ids`, and skips the windows that are too old. A new
 * rule starts with the newest window that is due, and so does one that is far in the future.
 *
 * @returns the new progress, which is `before` itself if nothing changes, and the number of windows
 *   that were skipped.
 */
export function reconcile(
  before: Progress,
  ids: readonly string[],
  timing: Timing,
): { progress: Progress; missedCount: number } {
  const latestMs = timing.nowMs + MAX_AHEAD_MS;
  const known = new Map(before.rules.filter(({ endMs }) => endMs <= latestMs).map((rule) => [rule.id, rule]));
  const retiredMs = before.retiredEndMs <= latestMs ? before.retiredEndMs : 0;
  const firstMs = Math.max(dueEndMs(timing) - timing.intervalMs, retiredMs);
  let missedCount = 0;
  const rules = ids.map((id) => {
    const skip = skipOldWindows(
      known.get(id) ?? { id, endMs: firstMs, samples: [], isPending: false },
      timing,
    );
    known.delete(id);
    missedCount += skip.missedCount;
    return skip.rule;
  });
  const retiredEndMs = [...known.values()].reduce((most, { endMs }) => Math.max(most, endMs), retiredMs);
  const isSame =
    rules.length === before.rules.length && rules.every((rule, index) => rule === before.rules[index]);
  return { progress: isSame ? before : { ...before, rules, retiredEndMs }, missedCount };
}

/** Returns whether a rule has to wait after its overruns. Changing its query ends the pause. */
export function isPaused({ overruns }: RuleProgress, definition: string, nowMs: number): boolean {
  return overruns?.definition === definition && nowMs < overruns.pausedUntilMs;
}

/** Applies the result of evaluating a rule's next window. */
export function afterEvaluation(
  { overruns, ...rule }: RuleProgress,
  evaluation: Evaluation,
  { timing, hasReceiver }: { readonly timing: Timing; readonly hasReceiver: boolean },
): RuleProgress {
  const { nowMs } = timing;
  const { endMs } = nextWindow(rule, timing);
  if (evaluation.type === "overran") return afterOverrun({ ...rule, overruns }, evaluation, nowMs);
  if (evaluation.type !== "samples") {
    const error = { text: evaluation.problem, timeMs: nowMs };
    if (evaluation.type === "failed") return { ...rule, failure: "query", error };
    return { ...rule, endMs, samples: [], failure: "window", error };
  }
  const { samples, watched, warning, isIncomplete } = evaluation;
  const incompleteSinceMs = isIncomplete ? (rule.incompleteSinceMs ?? nowMs) : undefined;
  // A sample cannot be corrected later. Still, the window must not grow too old while it waits.
  const hasTime = endMs >= oldestEndMs({ ...timing, nowMs: nowMs + 2 * timing.intervalMs });
  if (incompleteSinceMs !== undefined && nowMs - incompleteSinceMs < INCOMPLETE_WAIT_MS && hasTime) {
    const error = { text: `waiting for a complete result: ${warning}`, timeMs: nowMs };
    return { ...rule, incompleteSinceMs, failure: "query", error };
  }
  const evaluated = {
    ...rule,
    endMs,
    samples,
    incompleteSinceMs,
    watched,
    warning: warning === undefined ? rule.warning : { text: warning, timeMs: nowMs },
  };
  return hasReceiver && samples.length > 0 ? { ...evaluated, isPending: true } : succeeded(evaluated);
}

/** Applies the receiver's response to the request that had the samples of all pending rules. */
export function afterDelivery(rule: RuleProgress, delivery: Delivery, nowMs: number): RuleProgress {
  if (delivery.type === "accepted") return rule.isPending ? succeeded(rule) : rule;
  const failed: RuleProgress = {
    ...rule,
    failure: "delivery",
    error: { text: delivery.problem, timeMs: nowMs },
  };
  // Until the receiver responds, the rules without pending samples cannot continue either.
  if (delivery.type === "failed") return failed;
  return rule.isPending ? { ...failed, isPending: false } : rule;
}

function afterOverrun(
  rule: RuleProgress,
  { problem, definition }: Extract<Evaluation, { type: "overran" }>,
  nowMs: number,
): RuleProgress {
  const count = rule.overruns?.definition === definition ? rule.overruns.count + 1 : 1;
  const pauseMs = Math.min(FIRST_PAUSE_MS * 2 ** (count - MAX_OVERRUNS), MAX_PAUSE_MS);
  const pausedUntilMs = count < MAX_OVERRUNS ? 0 : nowMs + pauseMs;
  const pause = `paused until ${new Date(pausedUntilMs).toISOString()} or until the rule is changed, because ${count} queries in a row were too expensive: `;
  const error = { text: (pausedUntilMs > 0 ? pause : "") + problem, timeMs: nowMs };
  return { ...rule, failure: "query", error, overruns: { definition, count, pausedUntilMs } };
}

function succeeded(rule: RuleProgress): RuleProgress {
  const success = { endMs: rule.endMs, seriesCount: rule.samples.length };
  return { ...rule, isPending: false, failure: undefined, success };
}

function skipOldWindows(rule: RuleProgress, timing: Timing): { rule: RuleProgress; missedCount: number } {
  const { intervalMs, nowMs } = timing;
  const oldestMs = oldestEndMs(timing);
  if ((rule.isPending ? rule : nextWindow(rule, timing)).endMs >= oldestMs) return { rule, missedCount: 0 };
  const endMs = Math.max(rule.endMs, alignDown(oldestMs - 1, intervalMs));
  const text = `some windows before ${new Date(endMs).toISOString()} were skipped, because they could not be recorded within -ruler.max-catch-up`;
  return {
    rule: {
      ...rule,
      endMs,
      samples: [],
      isPending: false,
      warning: { text, timeMs: nowMs },
    },
    missedCount: Math.ceil((endMs - rule.endMs) / intervalMs) + Number(rule.isPending),
  };
}

function alignDown(timeMs: number, intervalMs: number): number {
  return Math.floor(timeMs / intervalMs) * intervalMs;
}

/** Returns a text that changes whenever the query of a rule does. */
export function definitionOf({ matchers, functionName, groupBy }: RecordingRule): string {
  return hash("sha256", JSON.stringify([matchers, functionName, groupBy]), "hex").slice(0, 16);
}
