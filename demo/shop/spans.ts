import { noise } from "./noise.ts";
import type { Service } from "./services.ts";

/** One request has fixed IDs, so that the README can offer them for pasting into the UI. */
export const EXAMPLE_SPAN = {
  minute: -10,
  spanId: "00f067aa0ba902b7",
  traceId: "4bf92f3577b34da6a3ce929d0e0e4736",
};

const SPANS_PER_ENDPOINT = 3;

/** Identifies a profile. `hasExample` is true for the one that contains the example span. */
interface ProfileKey {
  readonly key: string;
  readonly hasExample: boolean;
}

/**
 * Returns the labels that OpenTelemetry's profiling integration adds to the samples of a request.
 */
export function spanLabels(
  { endpoints = {} }: Service,
  { key, hasExample }: ProfileKey,
  { names, index }: { names: readonly string[]; index: number },
): Record<string, string> {
  const endpoint = names.map((name) => endpoints[name]).find((name) => name !== undefined);
  if (endpoint === undefined) return {};
  const span = index % SPANS_PER_ENDPOINT;
  if (hasExample && span === 0 && endpoint === Object.values(endpoints)[0])
    return { span_name: endpoint, span_id: EXAMPLE_SPAN.spanId, trace_id: EXAMPLE_SPAN.traceId };
  const hex = (part: number): string =>
    (noise(key, endpoint, span, part) * 2 ** 32).toString(16).padStart(8, "0");
  return { span_name: endpoint, span_id: hex(0) + hex(1), trace_id: hex(2) + hex(3) + hex(4) + hex(5) };
}
