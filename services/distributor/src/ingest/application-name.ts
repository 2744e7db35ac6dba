import { InvalidArgumentError, shorten } from "@hearth/errors";
import type { Label } from "@hearth/labels";

/** The parsed `name` parameter of `/ingest`, which has the form `service{key=value,key=value}`. */
export interface ApplicationName {
  readonly service: string;
  /**
   * The key-value pairs between the braces. If a key appears more than once, only its last value is
   * kept.
   */
  readonly tags: readonly Label[];
}

const SERVICE_CHARACTERS = /[A-Za-z0-9_.\-/]/;
const KEY_CHARACTERS = /[A-Za-z0-9_.]/;

/**
 * Parses an application name. The syntax has no quoting, so values cannot contain `,` or `}`,
 * although they may contain `=`.
 *
 * @throws {InvalidArgumentError} if the name is malformed. This includes an unclosed brace and text
 *   after the closing brace, because guessing what the client meant could silently drop a tag.
 */
export function parseApplicationName(text: string): ApplicationName {
  const open = text.indexOf("{");
  const service = (open < 0 ? text : text.slice(0, open)).trim();
  checkService(service);
  if (open < 0) return { service, tags: [] };
  const body = text.slice(open + 1);
  const close = body.indexOf("}");
  if (close < 0) throw problem("missing '}' after the tags");
  if (body.slice(close + 1).trim() !== "")
    throw problem(`unexpected text after '}': ${shorten(body.slice(close + 1).trim())}`);
  return { service, tags: parseTags(body.slice(0, close)) };
}

function parseTags(text: string): Label[] {
  const tags = new Map<string, string>();
  for (const pair of text.split(",")) {
    if (pair.trim() === "") continue;
    const equals = pair.indexOf("=");
    if (equals < 0)
      throw problem(`label has no value: ${shorten(pair.trim())}; expected service{key=value,key=value}`);
    const name = pair.slice(0, equals).trim();
    checkKey(name);
    tags.set(name, pair.slice(equals + 1).trim());
  }
  return Array.from(tags, ([name, value]) => ({ name, value }));
}

function checkService(service: string): void {
  if (service === "") throw problem("service name is required; send ?name=my-service");
  const bad = firstInvalid(service, SERVICE_CHARACTERS);
  if (bad !== undefined)
    throw problem(
      `invalid service name: ${shorten(service)}: character is not allowed: '${bad}'; use letters, digits, '_', '.', '-' and '/'`,
    );
}

function checkKey(name: string): void {
  if (name === "") throw problem("label name is required");
  const bad = firstInvalid(name, KEY_CHARACTERS);
  if (bad !== undefined)
    throw problem(
      `invalid label name: ${shorten(name)}: character is not allowed: '${bad}'; use letters, digits, '_' and '.'`,
    );
}

function firstInvalid(text: string, allowed: RegExp): string | undefined {
  return Array.from(text).find((character) => !allowed.test(character));
}

function problem(reason: string): InvalidArgumentError {
  return new InvalidArgumentError(`name: ${reason}`);
}
