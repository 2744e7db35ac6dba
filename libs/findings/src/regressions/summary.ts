import { asWord, inBackticks } from "../verdicts.ts";
import type { Finding, FindingCause } from "./finding.ts";

export interface Subject {
  /** The ID of the profile type, which decides what the resource is called. */
  readonly profileTypeId: string;
  /** The newer side's version, if the sides are releases. */
  readonly version?: string | undefined;
  readonly isGauge: boolean;
  /** The change of the level from A to B, including any change in load. */
  readonly totalChange: number;
}

const BYTE_UNITS = ["B", "kB", "MB", "GB", "TB"];

/**
 * Puts a finding into words. Every client shows these sentences, so that they all agree.
 *
 * @param oldHeap - for a leak, what an instance held before it, in the profile's unit.
 */
export function summarize(finding: Omit<Finding, "summary">, subject: Subject, oldHeap = 0): string {
  const { verdict, change, causes, relatedName } = finding;
  const resource = resourceOf(subject.profileTypeId);
  const first = inBackticks(causes[0]?.functionName ?? "");
  if (verdict === "leak") {
    const held =
      resource === "memory" ? `Memory held by ${first}` : `The number of ${resource} under ${first}`;
    const since = subject.version ? ` since ${asWord(subject.version)}` : "";
    // The growth may be that of a caller of the named function, so it gets a sentence of its own.
    const amount = resource === "memory" ? bytes : count;
    return (
      `${held} has kept growing${since}. So far, the leak has added about ${amount(change * oldHeap)} ` +
      `per instance, or ${percent(change)} of the earlier ${amount(oldHeap)}.`
    );
  }
  if (subject.isGauge) {
    const level = Math.abs(subject.totalChange) < 0.05 ? "" : ` The total ${moved(subject.totalChange)}.`;
    return `No sign of a new leak: nothing has started to grow steadily.${level}`;
  }
  if (verdict === "slower" || verdict === "faster") {
    const [low, high] = [finding.changeLow, finding.changeHigh].map((end) =>
      Math.max(0, end * Math.sign(change)),
    );
    const range = `${Math.round(100 * Math.min(low!, high!))}–${percent(Math.max(low!, high!))}`;
    return (
      `${subject.version ? `${asWord(subject.version)} needs` : "The same work now needs"} about ${percent(change)} ` +
      `${change > 0 ? "more" : "less"} ${resource}${subject.version ? " for the same work" : ""} ` +
      `(likely ${range}). ${placeOf(causes[0]!, change)}`
    );
  }
  if (verdict === "mix")
    return `Everything under ${inBackticks(relatedName)} grew together. It probably ran more often.`;
  if (verdict === "moved")
    return `Cost moved from ${inBackticks(relatedName)} to ${first}; the sum is about the same.`;
  if (verdict === "unclear") return "Cannot tell: too much changed to separate load from code.";
  if (verdict === "uniform") {
    const [traffic, machines] = subject.totalChange > 0 ? ["more", "slower"] : ["less", "faster"];
    return (
      `${resource[0]!.toUpperCase()}${resource.slice(1)} ${moved(subject.totalChange)}, evenly across the ` +
      `code. That is usually ${traffic} traffic, but may be ${machines} machines.`
    );
  }
  // `tooEarly` has its own sentence. Any other new verdict fails to compile here.
  verdict satisfies "unchanged" | "too_early";
  return (
    `No function clearly changed. Less than ${percent(finding.smallestVisibleChange)} in a small function, ` +
    `or ${percent(finding.smallestVisibleChangeInLargest)} in the largest, would not show.`
  );
}

function placeOf({ functionName, callee, change }: FindingCause, total: number): string {
  const part = change / total >= 0.5 ? "Most of it" : "The clearest part";
  return `${part} is in ${inBackticks(functionName)}${callee === "" ? "" : `, calling ${inBackticks(callee)}`}.`;
}

function resourceOf(profileTypeId: string): string {
  const [name = "", sampleType = "", unit = ""] = profileTypeId.split(":");
  if (sampleType === "cpu" || name === "process_cpu") return "CPU";
  if (unit === "bytes") return "memory";
  if (unit.endsWith("seconds")) return "time";
  if (sampleType.startsWith("goroutine")) return "goroutines";
  if (/objects|live/u.test(sampleType)) return "objects";
  return /^\w{1,40}$/u.test(sampleType) ? sampleType.replaceAll("_", " ") : "samples";
}

function moved(change: number): string {
  return `${change > 0 ? "rose" : "fell"} by ${percent(change)}`;
}

function bytes(size: number): string {
  const rounded = Number(size.toPrecision(2));
  const power = Math.max(
    0,
    BYTE_UNITS.findLastIndex((_, i) => rounded >= 1000 ** i),
  );
  return `${rounded / 1000 ** power} ${BYTE_UNITS[power]}`;
}

function count(size: number): string {
  return Math.round(size).toLocaleString("en");
}

function percent(fraction: number): string {
  return `${Math.round(100 * Math.abs(fraction))}%`;
}
