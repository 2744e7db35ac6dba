import { DomainError, RejectedError, shorten } from "@hearth/errors";
import { parseSelector, type Label } from "@hearth/labels";

/** The parsed `name` parameter of `/ingest`, which has the form `service{key=value,key=value}`. */
export interface ApplicationName {
  readonly service: string;
  /** The key-value pairs between the braces. Of a repeated key, the last value is kept. */
  readonly tags: readonly Label[];
}

const SERVICE_CHARACTERS = /[A-Za-z0-9_.\-/]/;
const KEY_CHARACTERS = /[A-Za-z0-9_.]/;

const QUOTED = String.raw`"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|` + "`[^`]*`";
const ONLY_QUOTED = new RegExp(`^(?:${QUOTED})$`, "u");
/** The text of one tag. It ends at the first `,` or `}` that is not part of a quoted value. */
const PAIR = new RegExp(String.raw`[^=,}]*=\s*(?:${QUOTED})\s*(?=[,}])|[^,}]*`, "uy");

/**
 * Parses an application name. Agents write values without quotes, so that they cannot contain `,`
 * or `}`. People also write them in quotes, as in a query, and the quotes are then removed.
 *
 * @throws {RejectedError} if the name is malformed. This includes an unclosed brace and text
 *   after the closing brace, because guessing what the client meant could silently drop a tag.
 */
export function parseApplicationName(text: string): ApplicationName {
  const open = text.indexOf("{");
  const service = (open < 0 ? text : text.slice(0, open)).trim();
  checkService(service);
  return { service, tags: open < 0 ? [] : parseTags(text.slice(open + 1)) };
}

/** Parses the text after the opening brace. */
function parseTags(text: string): Label[] {
  const tags = new Map<string, string>();
  let position = 0;
  for (let separator = ","; separator === ","; position++) {
    const pair = pairAt(text, position);
    position += pair.length;
    separator = text.charAt(position);
    if (separator === "") throw problem("missing '}' after the tags");
    if (pair.trim() === "") continue;
    const equals = pair.indexOf("=");
    if (equals < 0)
      throw problem(`label has no value: ${shorten(pair.trim())}; expected service{key=value,key=value}`);
    const name = pair.slice(0, equals).trim();
    checkKey(name);
    tags.set(name, valueOf(name, pair.slice(equals + 1).trim()));
  }
  const rest = text.slice(position).trim();
  if (rest !== "") throw problem(`unexpected text after '}': ${shorten(rest)}`);
  return Array.from(tags, ([name, value]) => ({ name, value }));
}

function pairAt(text: string, position: number): string {
  PAIR.lastIndex = position;
  return PAIR.exec(text)?.[0] ?? "";
}

function valueOf(name: string, written: string): string {
  if (ONLY_QUOTED.test(written)) {
    // Read the value exactly as a query would, so that the same spelling finds it.
    try {
      return parseSelector(`{value=${written}}`)[0]!.value;
    } catch (error) {
      if (!(error instanceof DomainError)) throw error;
    }
  } else if (!/^[~=]?"/u.test(written)) return written;
  throw problem(
    `invalid quoting in label ${shorten(name)}: ${shorten(written)}`,
    'write key=value or key="value"',
  );
}

function checkService(service: string): void {
  if (service === "") throw problem("service name is required", "send ?name=my-service");
  const bad = firstInvalid(service, SERVICE_CHARACTERS);
  if (bad !== undefined)
    throw problem(
      `invalid service name: ${shorten(service)}: character is not allowed: '${bad}'`,
      "use letters, digits, '_', '.', '-' and '/'",
    );
}

function checkKey(name: string): void {
  if (name === "") throw problem("label name is required");
  const bad = firstInvalid(name, KEY_CHARACTERS);
  if (bad !== undefined)
    throw problem(
      `invalid label name: ${shorten(name)}: character is not allowed: '${bad}'`,
      "use letters, digits, '_' and '.'",
    );
}

function firstInvalid(text: string, allowed: RegExp): string | undefined {
  return Array.from(text).find((character) => !allowed.test(character));
}

function problem(text: string, remedy?: string): RejectedError {
  return new RejectedError({ reason: "invalid_labels", problem: `name: ${text}`, remedy });
}
