/*
 * Writes the amounts in a finding's sentences. They are plain ASCII, so that alerts can be
 * searched.
 */
import { isGauge, knownType, usualName } from "@hearth/labels/known-types";

const BYTE_UNITS = ["B", "kB", "MB", "GB", "TB"];
const UNITS_PER_SECOND = new Map([
  ["nanoseconds", 1e9],
  ["microseconds", 1e6],
  ["milliseconds", 1e3],
  ["seconds", 1],
]);

/** Says what levels measure. */
export interface LevelUnit {
  readonly profileTypeId: string;
  /** Whether levels are not divided by time, as for a span or trace. */
  readonly levelsAreTotals?: boolean | undefined;
}

/** The JSON form of `hearth.v1.ChangeAmount`, which documents the fields. */
export interface Amount extends LevelUnit {
  readonly a: number;
  readonly b: number;
  readonly isAgainstPeers?: boolean;
}

/** Names what a profile type measures, such as "CPU" or "memory". */
export function resourceOf(profileTypeId: string): string {
  const [, sampleType = "", unit = ""] = profileTypeId.split(":");
  if (usualName(profileTypeId) === "process_cpu") return "CPU";
  if (unit === "bytes") return "memory";
  if (unit.endsWith("seconds")) return "time";
  if (sampleType.startsWith("goroutine")) return "goroutines";
  if (/objects|live/u.test(sampleType)) return "objects";
  return /^\w{1,40}$/u.test(sampleType) ? sampleType.replaceAll("_", " ") : "samples";
}

/**
 * Writes a usage level with its unit, such as "1.25 cores", "146 MB", "2 MB/s" or "1.5 s".
 *
 * @param level - in the unit of the samples: per second, or per instance for a gauge. Not negative.
 */
export function levelText(level: number, { profileTypeId, levelsAreTotals }: LevelUnit, digits = 3): string {
  const unit = profileTypeId.split(":")[2] ?? "";
  const number = (value: number): string => value.toLocaleString("en", { maximumSignificantDigits: digits });
  const perSecond = UNITS_PER_SECOND.get(unit);
  if (perSecond && levelsAreTotals) return `${number(level / perSecond)} s`;
  if (perSecond) {
    const count = number(Number((level / perSecond).toFixed(level < perSecond / 100 ? 6 : 3)));
    return `${count} ${resourceOf(profileTypeId) === "CPU" ? "core" : "thread"}${count === "1" ? "" : "s"}`;
  }
  const rate = isGauge(profileTypeId) || levelsAreTotals ? "" : "/s";
  if (unit !== "bytes") return number(level) + rate;
  const rounded = Number(level.toPrecision(digits));
  const power = BYTE_UNITS.findLastIndex((_, i) => i === 0 || rounded >= 1000 ** i);
  return `${number(rounded / 1000 ** power)} ${BYTE_UNITS[power]}${rate}`;
}

/** Writes a difference of two levels, such as "+0.8 cores". */
export function changeText(change: number, unit: LevelUnit): string {
  return (change < 0 ? "-" : "+") + levelText(Math.abs(change), unit);
}

/** Returns a sentence such as "CPU rose from 0.2 cores to 1 core (+0.8 cores)." */
export function describeAmount(amount: Amount): string {
  const { profileTypeId } = amount;
  const resource = knownType(profileTypeId)?.title ?? resourceOf(profileTypeId);
  const subject = `${resource[0]!.toUpperCase()}${resource.slice(1)}${isGauge(profileTypeId) ? " per instance" : ""}`;
  const [a, b] = [levelText(amount.a, amount), levelText(amount.b, amount)];
  const peers = amount.isAgainstPeers ? ", compared with as many other instances" : "";
  if (a === b) return `${subject} stayed at ${a}${peers}.`;
  const change = amount.b - amount.a;
  return `${subject} ${change > 0 ? "rose" : "fell"} from ${a} to ${b} (${changeText(change, amount)})${peers}.`;
}

/** Writes the size of a fraction in whole percent, without a sign. */
export function percent(fraction: number): string {
  return `${Math.round(100 * Math.abs(fraction))}%`;
}
