/**
 * Hearth's error messages already say what is wrong, which setting applies and what to do. This
 * module splits a message into those three parts. Because an arrival reuses the message, it never
 * contradicts the response that the sender received.
 */
import { sharedSchemas, type SettingsSchema } from "@hearth/config";
import { Code } from "@hearth/errors";
import { ArrivalOutcome } from "@hearth/proto/hearth/v1";
import type { RequestFailure } from "@hearth/server";
import { limitsSettings } from "@hearth/tenant-config/limits";
import { distributorSettings } from "../config.ts";

export interface Explanation {
  readonly problem: string;
  readonly setting: string;
  readonly remedy: string;
}

/** The reason of an arrival that has no problem. */
export const ACCEPTED = "";

const MESSAGE_REASONS: readonly (readonly [RegExp, string])[] = [
  [/^push rate limit/u, "rate_limited"],
  [/^limit of .* reached, next reset/u, "ingest_limit_reached"],
  [/^too many (?:active series|distinct)/u, "series_limit"],
  [
    /^(?:request body too large|request exceeds|body exceeds|message .*larger than)/u,
    "body_size_limit_exceeded",
  ],
  [/^(?:content-type|content-encoding|unknown compression)/u, "unsupported_media_type"],
  [/^name: /u, "invalid_labels"],
  [/^parse (?:binary|JSON): /u, "invalid_request"],
];

const CODE_REASONS: ReadonlyMap<number, string> = new Map([
  [Code.Canceled, "canceled"],
  [Code.DeadlineExceeded, "canceled"],
  [Code.ResourceExhausted, "overloaded"],
  [Code.Unavailable, "unavailable"],
  [Code.Internal, "internal_error"],
  [Code.DataLoss, "internal_error"],
]);

const DROPPED: Readonly<Record<string, Explanation>> = {
  empty: {
    problem: "the profile has no samples with a positive value",
    setting: "",
    remedy: "this is normal for an idle process; otherwise check that the profiler is enabled",
  },
  dropped_by_relabel_rules: {
    problem: "relabeling rules dropped all samples",
    setting: "-distributor.ingestion-relabeling-rules",
    remedy: "to keep such profiles, change the rules or the labels",
  },
  dropped_by_sample_type_rules: {
    problem: "no samples remain after relabeling rules dropped sample types",
    setting: "-distributor.sample-type-relabeling-rules",
    remedy: "to keep such profiles, change the rules",
  },
  dropped_by_sampling_rules: {
    problem: "sampling dropped the profile",
    setting: "distributor_sampling",
    remedy: "to keep more profiles, raise the probability of their usage group",
  },
};

/** The texts to use, by reason, when a message lacks the problem, the setting or the remedy. */
const DEFAULTS: Readonly<Record<string, Partial<Explanation>>> = {
  ...DROPPED,
  ingest_limit_reached: {
    problem: "the quota of a usage group is used up",
    setting: "ingestion_limit",
    remedy: "wait for the next period or raise the quota",
  },
  body_size_limit_exceeded: {
    setting: "-distributor.ingestion-body-limit-mb",
    remedy: "send smaller requests or raise the limit",
  },
  invalid_labels: { remedy: "correct the application name or the labels in the sender's configuration" },
  malformed_profile: { remedy: "check that the profile is complete and in the stated format" },
  canceled: { remedy: "check the timeouts of the sender and of any proxy; the profile may have been stored" },
  overloaded: { remedy: "retry; if this continues, add distributors or segment writers" },
  unavailable: { remedy: "retry; if this continues, check /ready and the object storage" },
  internal_error: { remedy: "look for the cause in the server's log" },
};

const GENERAL_REMEDY = "correct the request, since sending it again unchanged will not help";

/** Matches the punctuation before the remedy in a message, as in `; raise the limit`. */
const REMEDY_START =
  /[;:] (?=(?:add|attach|change|check|convert|enable|if|move|pass|raise|record|remove|rename|retry|send|set|shorten|split|try|update|upload|use)\b)/u;

/** Maps the flags and YAML keys that a message may mention to the names that we show. */
const SETTINGS = settingNames([limitsSettings, distributorSettings, sharedSchemas.server]);

/** Classifies an error. The result comes from a fixed set, so it is safe as a metric label. */
export function reasonOf({ code, message }: RequestFailure): string {
  const known = MESSAGE_REASONS.find(([pattern]) => pattern.test(message));
  return known?.[1] ?? CODE_REASONS.get(code) ?? "invalid_request";
}

export function outcomeOf(reason: string): ArrivalOutcome {
  if (reason === ACCEPTED) return ArrivalOutcome.ACCEPTED;
  return reason in DROPPED ? ArrivalOutcome.DROPPED : ArrivalOutcome.REJECTED;
}

/** Splits an error message, which may be empty, into problem, setting and remedy. */
export function explain(reason: string, message: string): Explanation {
  if (reason === ACCEPTED) return { problem: "", setting: "", remedy: "" };
  const defaults = DEFAULTS[reason];
  const own = maskQuotes(message);
  const split = own.search(REMEDY_START);
  const remedy = split < 0 ? "" : message.slice(split + 2);
  // If a message mentions several settings, the one in the remedy is the one to change.
  const setting = firstSetting(own.slice(Math.max(0, split))) ?? firstSetting(own);
  return {
    problem: (split < 0 ? message : message.slice(0, split)) || (defaults?.problem ?? reason),
    setting: setting ?? defaults?.setting ?? "",
    remedy: remedy === "" || remedy === "retry" ? (defaults?.remedy ?? GENERAL_REMEDY) : remedy,
  };
}

function firstSetting(text: string): string | undefined {
  return SETTINGS.get(text.match(/[\w.-]+/gu)?.find((word) => SETTINGS.has(word)) ?? "");
}

/**
 * Masks the quoted texts and numbers in a message, which differ between occurrences of the same
 * problem.
 */
export function patternOf(message: string): string {
  return maskQuotes(message).replaceAll(/#+|\d[\w.]*/gu, "#");
}

/**
 * Replaces quoted text, which comes from the client, with as many `#` characters. Offsets in the
 * result are therefore also valid in the original message.
 */
function maskQuotes(message: string): string {
  return message.replaceAll(/\B'[^']*'/gu, (quoted) => "#".repeat(quoted.length));
}

function settingNames(schemas: readonly SettingsSchema[]): ReadonlyMap<string, string> {
  const names = new Map<string, string>();
  for (const { flag, yaml } of schemas.flatMap(({ fields }) => Object.values(fields))) {
    const key = yaml?.split(".").at(-1) ?? "";
    if (flag !== undefined) names.set(`-${flag}`, `-${flag}`);
    // Skip keys without an underscore, such as `timeout`, because they are also ordinary words.
    if (key.includes("_")) names.set(key, flag === undefined ? key : `-${flag}`);
  }
  return names;
}
