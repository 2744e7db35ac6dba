import { shorten } from "@hearth/errors";
import { formatNamed, type FileFormat } from "@hearth/formats/table";
import { parseTimeNanos, TIME_EXAMPLES } from "@hearth/runtime/parse-time";
import { invalidRequest } from "../../errors.ts";
import type { UploadDescription } from "../../prepare/recording/pushed-recording.ts";
import { parseApplicationName } from "./application-name.ts";

/** At any higher rate, a sample would represent less than a nanosecond. */
const MAX_SAMPLE_RATE_HZ = 1e9;
/** The latest time a profile can have, since timestamps are signed 64-bit nanoseconds. */
const MAX_NANOS = 2n ** 63n - 1n;

/** Query parameters of `/ingest`. */
export interface IngestParameters {
  readonly description: UploadDescription;
  readonly format: FileFormat | undefined;
  /**
   * Describes the invalid parameters that were ignored. We don't reject them, because Pyroscope
   * ignores them too and clients rely on that.
   */
  readonly warnings: readonly string[];
}

/**
 * Parses the query parameters of an `/ingest` request. If a parameter is repeated, its first value
 * is used.
 *
 * @throws {RejectedError} if the name or a time is invalid.
 */
export function parseIngestParameters(
  query: URLSearchParams,
  contentType: string,
  nowNanos: bigint,
): IngestParameters {
  const text = (name: string): string => query.get(name) ?? "";
  const time = (name: string): bigint | undefined =>
    text(name) === "" ? undefined : parseTimeParameter(name, text(name), nowNanos);
  const format = statedFormat(text("format"), contentType);
  const sampleRateHz = parseRate(text("sampleRate"));
  const ignored = Object.entries({ format, sampleRate: sampleRateHz }).filter(
    ([name, value]) => value === undefined && text(name) !== "",
  );
  return {
    description: {
      ...parseApplicationName(text("name")),
      spyName: text("spyName") || "unknown",
      fromNanos: time("from"),
      untilNanos: time("until"),
      sampleRateHz,
      units: text("units"),
      aggregationType: text("aggregationType"),
    },
    format,
    warnings: ignored.map(([name]) => `ignored the invalid parameter ${name}=${shorten(text(name))}`),
  };
}

/** Returns the format that a request names in its content type or `format` parameter, if any. */
function statedFormat(parameter: string, contentType: string): FileFormat | undefined {
  if (contentType.includes("binary/octet-stream+trie")) return "trie";
  if (contentType.includes("binary/octet-stream+tree")) return "tree";
  return formatNamed(parameter);
}

/** Rejects what it can't read, because a wrong guess would store the profile at the wrong time. */
function parseTimeParameter(name: string, text: string, nowNanos: bigint): bigint {
  const nanos = parseTimeNanos(text, nowNanos);
  if (nanos !== undefined && nanos >= 0n && nanos <= MAX_NANOS) return nanos;
  throw invalidRequest(`${name}: not a time: ${shorten(text)}; expected ${TIME_EXAMPLES}`);
}

function parseRate(text: string): number | undefined {
  return /^\d+(?:\.\d{1,6})?$/.test(text) && Number(text) <= MAX_SAMPLE_RATE_HZ ? Number(text) : undefined;
}
