import { RejectedError } from "@hearth/errors";
import type { OtlpDictionary, OtlpProfile, OtlpResource } from "./otlp-export.ts";

const SUPPORTED_LAYOUT =
  "OTLP 1.10 or later (OpenTelemetry Collector 0.148) is recommended, and 1.8 (Collector 0.136) is the minimum; async-profiler must be 4.3 or later";

/**
 * Creates the error for an export from an OTLP version that is too old. The message says which
 * version the sender should upgrade to.
 */
export function unsupportedLayout(found: string): RejectedError {
  return new RejectedError({
    reason: "invalid_request",
    problem: `otlp export has the layout of ${found}, which is not supported`,
    remedy: `update the sender: ${SUPPORTED_LAYOUT}`,
  });
}

/**
 * Checks that the export has a non-empty dictionary if it contains any profiles.
 *
 * @throws {RejectedError} if the dictionary is missing or empty.
 */
export function requireDictionary(resources: readonly OtlpResource[], dictionary: OtlpDictionary): void {
  const profiles = resources.flatMap(({ scopes }) => scopes.flatMap((scope) => scope.profiles));
  // A profile that consists only of an `original_payload` doesn't need a dictionary. We let such a
  // profile pass here, so that the converter can reject it with a more accurate error message.
  if (profiles.every((profile) => hasOnlyPayload(profile)) || hasEntries(dictionary)) return;
  throw new RejectedError({
    reason: "invalid_request",
    problem: "otlp export has profiles, but its dictionary is missing or empty",
    remedy:
      "make sure that the sender and any relays " +
      `include the field "dictionary", which has the strings and stacks. Senders without this field need an update: ${SUPPORTED_LAYOUT}`,
  });
}

/** Returns whether a profile has no samples, only an `original_payload`, which we don't decode. */
export function hasOnlyPayload({ originalPayloadBytes, firstSample, endSample }: OtlpProfile): boolean {
  return originalPayloadBytes > 0 && firstSample === endSample;
}

function hasEntries({ strings, stacks, attributes, ...others }: OtlpDictionary): boolean {
  const { mappings, locations, functions, links } = others;
  const counts = [strings, stacks, mappings, locations, functions].map(({ count }) => count);
  return [...counts, attributes.length, links.length].some((count) => count > 0);
}
