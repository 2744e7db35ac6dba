import { InvalidArgumentError, shorten } from "@hearth/errors";

/** Format of an `/ingest` body. */
export type IngestFormat = "pprof" | "jfr" | "trie" | "tree" | "lines" | "groups" | "speedscope";

/**
 * The formats that we can decode. To support a new format, list it here and handle it in
 * `readProfile` in `ingest-route.ts`.
 */
const SUPPORTED: ReadonlySet<IngestFormat> = new Set(["pprof"]);

const NAMED: ReadonlySet<string> = new Set(["trie", "tree", "lines", "jfr", "pprof", "speedscope"]);

/**
 * Determines the format of a request body from the `format` parameter or the content type. If
 * neither specifies a format, we assume pprof for a multipart form, and folded stacks (`groups`)
 * for any other body.
 */
export function detectFormat(format: string, contentType: string): IngestFormat {
  if (NAMED.has(format)) return format as IngestFormat;
  if (contentType.includes("binary/octet-stream+trie")) return "trie";
  if (contentType.includes("binary/octet-stream+tree")) return "tree";
  return isForm(contentType) ? "pprof" : "groups";
}

/** Returns whether the content type denotes a multipart form. */
export function isForm(contentType: string): boolean {
  return contentType.toLowerCase().includes("multipart/form-data");
}

/**
 * Checks that we can decode the detected format.
 *
 * @param requested - the request's `format` parameter, for the error message.
 * @throws {InvalidArgumentError} if the format is not supported. We avoid `unimplemented` because
 *   it maps to a 5xx status, which would make agents retry.
 */
export function checkSupported(format: IngestFormat, requested: string): void {
  if (SUPPORTED.has(format)) return;
  const isAssumed = format === "groups" && requested !== format;
  const sent = requested === "" ? "a request without a format" : `format=${shorten(requested)}`;
  const subject = isAssumed ? `${sent} means folded stacks (groups), which` : `format ${format}`;
  throw new InvalidArgumentError(
    `${subject} is not supported yet; send pprof (format=pprof) or OpenTelemetry profiles`,
  );
}
