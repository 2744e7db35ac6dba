import { blindSpotOf } from "../blind-spot.ts";
import { levelText, percent, resourceOf } from "../amounts.ts";
import { MIN_UNIFORM_CHANGE } from "../thresholds.ts";
import { asWord, inBackticks, type Statement } from "../verdicts.ts";
import { type Build, runtimeChangeOf } from "./builds.ts";
import { mapSides, type Sides } from "./row-table.ts";
import { type Finding, type FindingCause, type Library, type SourceLine, withSummary } from "./finding.ts";
import type { Doubt } from "./evaluate.ts";
import type { Leak } from "./leaks.ts";
import type { NameProblem } from "./name-problems.ts";
import { isLockTime } from "./waits.ts";

export interface SummaryContext {
  /** The ID of the profile type, which decides what the resource is called. */
  readonly profileTypeId: string;
  /** The newer side's version, if the sides are releases. */
  readonly version?: string | undefined;
  readonly isGauge: boolean;
  /** The relative change in usage from the older side A to side B, including any change in load. */
  readonly totalChange: number;
  /** The value of side A per second, if it is known. */
  readonly level?: number;
  readonly builds?: Sides<Build> | undefined;
}

/** The sentences need these facts, which a finding has no fields for. */
export interface Details {
  readonly leak?: Leak;
  /** A function whose memory kept growing on both sides. */
  readonly oldLeak?: string | undefined;
  readonly isPython?: boolean;
  readonly doubt?: { readonly type: Doubt["type"] | NameProblem["type"]; readonly name: string } | undefined;
}

/** A finding that has not been put into words yet. */
export type Measured = Omit<Finding, keyof Statement | "summary">;

/** The first sentence is the headline. The others may be empty. */
type Sentences = readonly [string, ...(string | false | undefined)[]];

/** Puts a verdict into words. Every client shows these sentences, so that they all agree. */
export function summarize(finding: Measured, context: SummaryContext, details: Details = {}): Finding {
  const runtime = runtimeChangeOf(context.builds);
  const [headline, ...rest] = describeVerdict(finding, context, details);
  rest.push(runtime && `The runtime changed from ${asWord(runtime.a)} to ${asWord(runtime.b)}.`);
  return withSummary({ ...finding, headline, detail: rest.filter(Boolean).join(" ") });
}

function describeVerdict(finding: Measured, context: SummaryContext, details: Details): Sentences {
  const { verdict, causes, relatedName } = finding;
  const resource = resourceOf(context.profileTypeId);
  const total = `${resource[0]!.toUpperCase()}${resource.slice(1)} ${moved(context.totalChange)}`;
  const level =
    Math.abs(context.totalChange) >= MIN_UNIFORM_CHANGE && `The total ${moved(context.totalChange)}.`;
  if (verdict === "leak") return describeLeak(details.leak!, context);
  const blindSpot = blindSpotOf(context.profileTypeId);
  if (blindSpot) return ["Cannot tell whether memory leaks.", blindSpot, level];
  if (details.oldLeak)
    return [`${holderOf(details.oldLeak, context)} keeps growing, as it did before.`, level];
  if (context.isGauge && verdict === "changed")
    return [
      `The ${resource} per instance ${moved(context.totalChange)}, but nothing has started to grow steadily.`,
    ];
  if (context.isGauge) return ["No sign of a new leak: nothing has started to grow steadily.", level];
  if (isLockTime(context.profileTypeId)) {
    if (verdict !== "slower")
      return ["No sign of new contention: no lock is waited for much longer than before.", level];
    return [
      describeContention(finding, context),
      placeOf(causes[0]!, finding.change),
      causes[0]!.callee.endsWith("Unlock") && "Go charges the waiting to the function that held the lock.",
    ];
  }
  if (verdict === "slower" || verdict === "faster") {
    const requests = verdict === "slower" ? "More" : "Fewer";
    return [
      describeCost(finding, context),
      placeOf(causes[0]!, finding.change),
      finding.mayBeTraffic && `${requests} requests for that function would look the same.`,
    ];
  }
  if (verdict === "changed") {
    if (details.doubt) return describeDoubt(details);
    if (relatedName === "")
      return [
        `${total}, more in some functions or instances than in others.`,
        "That does not show that the same work costs more or less.",
      ];
    return [
      `Everything under ${inBackticks(relatedName)} grew together.`,
      "Either it ran more often, or it had more to do each time.",
    ];
  }
  if (verdict === "unclear") {
    const [reason, ...advice] = describeDoubt(details);
    return [`Cannot tell: ${reason}`, ...advice];
  }
  if (verdict === "uniform") {
    const [traffic, speed] = context.totalChange > 0 ? ["more", "slower"] : ["less", "faster"];
    return [
      `${total}, evenly across the code.`,
      `That can be ${traffic} traffic, ${speed} machines, or code that is ${speed} everywhere.`,
      Math.abs(context.totalChange) < finding.smallestVisibleChangeInLargest &&
        "Noise could also hide a change of that size in one large function.",
    ];
  }
  // `tooEarly` has its own sentence. Any other new verdict fails to compile here.
  verdict satisfies "unchanged" | "too_early";
  if (causes.length > 0) return ["Cost moved between functions, and the sum is about the same."];
  return [
    "No function clearly changed.",
    `Noise can hide changes of up to ${percent(finding.smallestVisibleChange)} of the total in a small ` +
      `function, and ${percent(finding.smallestVisibleChangeInLargest)} in the largest.`,
    details.isPython &&
      resource === "CPU" &&
      "Python's default profiler misses most native code unless `gil_only` is off.",
  ];
}

function describeLeak({ cause, heap }: Leak, context: SummaryContext): Sentences {
  const since = context.version ? ` since ${asWord(context.version)}` : "";
  const { a, b } = mapSides(heap, (level) => levelText(level, context, 2));
  return [
    `${holderOf(cause.functionName, context)} has kept growing${since}.`,
    `So far, an instance has gone from about ${a} to ${b}.`,
    blindSpotOf(context.profileTypeId) &&
      "The profiler sees only a part of the heap, so rising load would look the same.",
  ];
}

function holderOf(functionName: string, { profileTypeId }: SummaryContext): string {
  const [resource, name] = [resourceOf(profileTypeId), inBackticks(functionName)];
  return resource === "memory" ? `Memory held by ${name}` : `The number of ${resource} under ${name}`;
}

function describeCost({ change, changeLow, changeHigh }: Measured, context: SummaryContext): string {
  const { version, profileTypeId, level } = context;
  const [low, high] = [changeLow, changeHigh].map((end) => Math.max(0, end * Math.sign(change)));
  const range = `${Math.round(100 * Math.min(low!, high!))}–${percent(Math.max(low!, high!))}`;
  const resource = resourceOf(profileTypeId);
  // A percentage of wall time does not tell how much longer requests wait.
  const isTimed = resource === "time" && level !== undefined && profileTypeId.includes(":nanoseconds:");
  return (
    `${version ? `${asWord(version)} needs` : "The service now uses"} about ${percent(change)} ` +
    `${change > 0 ? "more" : "less"} ${resource}${version ? " for the same work" : " than its load explains"} (likely ${range})` +
    `${isTimed ? `, or ${duration(Math.abs(change) * level)} per second` : ""}.`
  );
}

function describeContention({ change }: Measured, { version, level }: SummaryContext): string {
  const levels =
    level === undefined ? "" : `: ${duration((1 + change) * level)} per second instead of ${duration(level)}`;
  const factor = Number((1 + change).toPrecision(2)).toLocaleString("en");
  return `${version ? `${asWord(version)} waits` : "The code now waits"} about ${factor} times as long for locks${levels}.`;
}

function describeDoubt({ doubt }: Details): Sentences {
  if (!doubt) return ["too much changed to separate load from code."];
  const name = inBackticks(doubt.name);
  const sentences: Record<typeof doubt.type, Sentences> = {
    slower_rest: [`${name} has a smaller share.`, "Either it got faster, or the other code got slower."],
    other_requests: [`${name} has a smaller share, but so far the new version may just get other requests.`],
    warm_up: [`${name} cost more at first, and then less again.`, "That looks like a warm-up."],
    fixed_cost: [
      `${name} has a larger share because the other work has fallen.`,
      "Its cost per second has not clearly risen.",
    ],
    trend: [
      `${name} has been gaining share steadily, without a clear step.`,
      "That looks like a shift in traffic.",
    ],
    loaded_wait: [`more time is spent in ${name}, but more load could explain that much.`],
    unnamed: [
      "most of the code has no function names.",
      `Upload the debug files of ${doubt.name ? name : "the program"} for both versions, or build it with symbols.`,
    ],
    minified: [
      `minified names such as ${name} change with every build.`,
      "Let the profiler read the source maps, or keep the names when you minify.",
    ],
    respelled: [
      `many functions, such as ${name}, are spelled differently on the two sides.`,
      "Compare builds that have the same runtime and profiler, or compare their CPU time under a fixed load.",
    ],
  };
  return sentences[doubt.type];
}

function placeOf(cause: FindingCause, total: number): string {
  const { functionName, callee, change, library, reachedFrom } = cause;
  const part = change / total >= 0.5 ? "Most of it" : "The clearest part";
  if (cause.isCollector) return `${part} is garbage collection.`;
  return [
    `${part} is in ${inBackticks(functionName)}${callee === "" ? "" : `, calling ${inBackticks(callee)}`}.`,
    ...(library ? [describeLibrary(library)] : []),
    ...(reachedFrom ? [`Your code reaches it from ${describeLine(reachedFrom)}.`] : []),
  ].join(" ");
}

function describeLibrary({ name, oldVersion, newVersion }: Library): string {
  const start = `That is in the library ${asWord(name)}`;
  if (oldVersion === "" || newVersion === "") return `${start}, whose version the profiles don't show.`;
  if (oldVersion === newVersion) return `${start}, which is still at ${asWord(newVersion)}.`;
  return `${start}, which changed from ${asWord(oldVersion)} to ${asWord(newVersion)}.`;
}

function describeLine({ functionName, file, line }: SourceLine): string {
  const name = file.slice(Math.max(file.lastIndexOf("/"), file.lastIndexOf("\\")) + 1);
  return inBackticks(functionName) + (name && line > 0 ? `, ${asWord(`${name}:${line}`)}` : "");
}

function moved(change: number): string {
  return `${change > 0 ? "rose" : "fell"} by ${percent(change)}`;
}

function duration(nanos: number): string {
  const ms = Number((nanos / 1e6).toPrecision(2));
  return ms >= 1000 ? `${ms / 1000} s` : `${ms < 0.001 ? "less than 0.001" : ms} ms`;
}
