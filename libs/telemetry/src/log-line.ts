import type { LogEvent } from "./logger.ts";

/**
 * The maximum length of a logged string. We truncate longer strings so that an attacker cannot fill
 * the disk by sending huge labels that get quoted in error messages.
 */
const MAX_TEXT_LENGTH = 8192;
const MAX_CAUSES = 5;

/**
 * The keys that the logger writes itself. If a caller's field has one of these names, we prefix it
 * with `field_` to avoid a clash.
 */
const RESERVED_KEYS: ReadonlySet<string> = new Set(["ts", "level", "component", "msg", "traceId"]);

/**
 * Matches characters that are legal in JSON strings but unsafe in a log: terminal control codes and
 * Unicode separators. Control codes can move the cursor or change colors, and some viewers display
 * the separators as line breaks.
 */
// oxlint-disable-next-line no-control-regex -- control characters are the subject
const UNSAFE_IN_JSON = /[\u007f-\u009f\u2028\u2029]/gu;
/** Text that needs no quotes in logfmt: printable ASCII except space, `"`, `=` and backslash. */
const BARE = /^[!#-<>-[\]-~]+$/u;

export type LogFormat = "json" | "logfmt";

export interface LogContext {
  readonly unixMs: number;
  readonly traceId: string | undefined;
}

/** Formats an event as a single line, without the newline. */
export function formatLogLine(format: LogFormat, event: LogEvent, context: LogContext): string {
  const entries: [string, unknown][] = [
    ["ts", new Date(context.unixMs).toISOString()],
    ["level", event.level],
  ];
  if (event.component !== undefined) entries.push(["component", event.component]);
  entries.push(["msg", event.message]);
  if (context.traceId !== undefined) entries.push(["traceId", context.traceId]);
  for (const [key, value] of Object.entries(event.fields)) {
    if (value !== undefined) entries.push([RESERVED_KEYS.has(key) ? `field_${key}` : key, value]);
  }
  return format === "json" ? jsonLine(entries) : logfmtLine(entries);
}

function jsonLine(entries: readonly [string, unknown][]): string {
  const members = entries.map(([key, value]) => `${quote(key)}:${jsonValue(plain(value))}`);
  return `{${members.join(",")}}`;
}

function logfmtLine(entries: readonly [string, unknown][]): string {
  return entries.map(([key, value]) => `${logfmtKey(key)}=${logfmtValue(plain(value))}`).join(" ");
}

function logfmtKey(key: string): string {
  return BARE.test(key) ? key : key.replaceAll(/[^!#-<>-[\]-~]/gu, "_");
}

function logfmtValue(value: unknown): string {
  const text = typeof value === "string" ? value : jsonValue(value);
  return BARE.test(text) ? text : quote(text);
}

function quote(text: string): string {
  return escapeUnsafe(JSON.stringify(text));
}

function escapeUnsafe(json: string): string {
  return json.replaceAll(
    UNSAFE_IN_JSON,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** Converts a value into a form that JSON can represent, truncating long strings. */
function plain(value: unknown): unknown {
  switch (typeof value) {
    case "string":
      return truncated(value);
    case "bigint":
      return value.toString();
    case "number":
      return Number.isFinite(value) ? value : String(value);
    case "symbol":
    case "function":
      return String(value);
    default:
      return isError(value) ? truncated(describeError(value)) : value;
  }
}

function jsonValue(value: unknown): string {
  if (typeof value === "number" || typeof value === "boolean") return String(value);
  try {
    const json = JSON.stringify(value, (_, inner: unknown) => plain(inner)) ?? "null";
    return escapeUnsafe(json);
  } catch {
    return '"[not serializable]"';
  }
}

/**
 * Formats an error by joining its message with the messages of its causes. Expected errors have a
 * `code` property. Any other error indicates a bug, so we also append its stack trace.
 */
function describeError(error: Error): string {
  const messages: string[] = [];
  let current: unknown = error;
  for (let depth = 0; depth < MAX_CAUSES && isError(current); depth++) {
    // These are details for the log that clients must not see, such as an internal address.
    const facts = "operatorFacts" in current ? `: ${String(current.operatorFacts)}` : "";
    messages.push(`${current.name}: ${current.message}${facts}`);
    current = current.cause;
  }
  const expected = "code" in error;
  return expected || error.stack === undefined
    ? messages.join(" <- ")
    : `${messages.join(" <- ")}\n${error.stack}`;
}

/**
 * Returns whether `value` is an error. Unlike a plain `instanceof` check, this also recognizes
 * errors from a worker or another realm.
 */
function isError(value: unknown): value is Error {
  return (
    value instanceof Error ||
    (typeof value === "object" &&
      value !== null &&
      Object.prototype.toString.call(value) === "[object Error]")
  );
}

function truncated(text: string): string {
  return text.length <= MAX_TEXT_LENGTH
    ? text
    : `${text.slice(0, MAX_TEXT_LENGTH)}… (${text.length} characters)`;
}
