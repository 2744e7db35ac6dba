import { problemOf } from "@hearth/errors";
import type { Label } from "@hearth/labels";
import type { Arrival } from "@hearth/proto/hearth/v1";
import { outcomeOf } from "./report.ts";
import type { ProfileGroup } from "./group-profiles.ts";

/** Describes who sent a request, to which endpoint and in which format. */
export interface Origin {
  readonly endpoint: string;
  readonly format: string;
  readonly address: string;
  readonly forwardedFor: string;
  readonly userAgent: string;
}

const MAX_NAME_CHARACTERS = 200;
const MAX_TEXT_CHARACTERS = 800;
const MAX_LABELS = 32;
const MAX_LABEL_CHARACTERS = 2000;
const MAX_PROFILE_TYPES = 16;
const MAX_WARNINGS = 5;

/**
 * Builds an arrival: the record of what became of some pushed profiles. Its size is bounded, and it
 * shares no memory with the request. The caller must assign the ID.
 */
export function buildArrival(group: ProfileGroup, origin: Origin, nowMs: number): Arrival {
  const { reason, setting, remedy } = group;
  return {
    $typeName: "hearth.v1.Arrival",
    id: "",
    timeMs: BigInt(nowMs),
    firstTimeMs: BigInt(nowMs),
    outcome: outcomeOf(reason),
    sender: {
      $typeName: "hearth.v1.ArrivalSender",
      address: clip(origin.address),
      forwardedFor: clip(origin.forwardedFor),
      userAgent: clip(origin.userAgent),
    },
    endpoint: origin.endpoint,
    format: clip(origin.format),
    serviceName: clip(group.serviceName),
    labels: clipLabels(group.labels),
    profileTypes: [...group.profileTypes].slice(0, MAX_PROFILE_TYPES).map((type) => clip(type)),
    profileCount: BigInt(group.profileCount),
    reason,
    problem: clip(problemOf(group), MAX_TEXT_CHARACTERS),
    setting: clip(setting),
    remedy: clip(remedy, MAX_TEXT_CHARACTERS),
    warnings: [...group.warnings].slice(0, MAX_WARNINGS).map((text) => clip(text, MAX_TEXT_CHARACTERS)),
  };
}

/**
 * Copies a string, leaving out its middle if it is too long. Even a short string must be copied,
 * because V8 may represent it as a slice that keeps a much longer string alive.
 */
export function clip(text: string, maxCharacters = MAX_NAME_CHARACTERS): string {
  const half = maxCharacters / 2;
  const kept = text.length <= maxCharacters ? text : `${text.slice(0, half)}…${text.slice(1 - half)}`;
  // Slicing a concatenation makes V8 flatten it into a new string first.
  return ` ${kept.toWellFormed()}`.slice(1);
}

/** Estimates the memory that an arrival occupies, erring on the high side. */
export function arrivalBytes(arrival: Arrival): number {
  const { sender, format, serviceName, problem, remedy, profileTypes, warnings } = arrival;
  const senderTexts = sender ? [sender.address, sender.forwardedFor, sender.userAgent] : [];
  let sizeBytes = 600;
  for (const text of [format, serviceName, problem, remedy, ...senderTexts, ...profileTypes, ...warnings])
    sizeBytes += stringBytes(text);
  for (const { name, value } of arrival.labels) sizeBytes += 64 + stringBytes(name) + stringBytes(value);
  return sizeBytes;
}

export function stringBytes(text: string): number {
  return 64 + 2 * text.length;
}

function clipLabels(labels: readonly Label[]): Arrival["labels"] {
  const pairs: Arrival["labels"] = [];
  let characters = 0;
  for (const label of labels.slice(0, MAX_LABELS)) {
    const [name, value] = [clip(label.name), clip(label.value)];
    characters += name.length + value.length;
    if (characters > MAX_LABEL_CHARACTERS) break;
    pairs.push({ $typeName: "types.v1.LabelPair", name, value });
  }
  return pairs;
}
