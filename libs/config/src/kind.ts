import { isAlias, isScalar, isSeq, type Document, type Node } from "yaml";
import type { ZodType } from "zod";
import { formatDuration, parseDuration } from "./duration.ts";
import { received } from "./received.ts";

/**
 * A type of values: parses them from text (flags and environment variables) or YAML, and prints
 * them.
 */
export interface Kind<T> {
  /** Name in help texts: `int`, `duration`, … */
  readonly name: string;
  /** Whether values are masked wherever settings are shown. */
  readonly isSecret: boolean;
  /** @throws {BadValue} */
  parse(text: string): T;
  /** @throws {BadValue} */
  read(node: Node, document: Document): T;
  /** Formats a value for help texts and the reference. */
  print(value: T): string;
  /** Converts a value for a configuration file. Secrets are masked. */
  toYaml(value: T): unknown;
}

/**
 * An invalid value. The message says what is expected and what was given: `must be an integer, not
 * "x"`.
 */
export class BadValue extends Error {
  override readonly name = "BadValue";

  /** @param value - the given value, unless `expected` already describes it. */
  constructor(expected: string, value?: unknown) {
    super(value === undefined ? expected : `${expected}, not ${received(value)}`);
  }
}

interface Bounds {
  readonly min?: number;
  readonly max?: number;
}

/** Default maximums. No setting needs more, and the system and libraries refuse larger values. */
const MAX_INT = 2 ** 31 - 1;
const MAX_FLOAT = 1e9;
const MAX_SIZE_BYTES = 2 ** 50;
const MAX_DURATION_MS = 100 * 365 * 86_400_000;

export const boolKind: Kind<boolean> = scalarKind({
  name: "bool",
  parse(text) {
    if (/^(?:1|t|true)$/iu.test(text)) return true;
    if (/^(?:0|f|false)$/iu.test(text)) return false;
    throw new BadValue("must be true or false", text);
  },
  toYaml: (value) => value,
});

/** Integers within bounds. */
export function intKind(bounds: Bounds): Kind<number> {
  return scalarKind({
    name: "int",
    parse(text) {
      if (!/^[+-]?\d+$/u.test(text)) throw new BadValue("must be an integer", text);
      return checkBounds(Number(text), bounds, { largest: MAX_INT, print: String }, text);
    },
    toYaml: (value) => value,
  });
}

/** Numbers within bounds. */
export function floatKind(bounds: Bounds): Kind<number> {
  return scalarKind({
    name: "float",
    parse(text) {
      if (!/^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/iu.test(text))
        throw new BadValue("must be a number", text);
      return checkBounds(Number(text), bounds, { largest: MAX_FLOAT, print: String }, text);
    },
    toYaml: (value) => value,
  });
}

/** A number of bytes, either plain or with a unit (`64MiB`, `1GB`). */
export function sizeKind(bounds: Bounds): Kind<number> {
  const units: Readonly<Record<string, number>> = {
    "": 1,
    B: 1,
    KB: 1e3,
    MB: 1e6,
    GB: 1e9,
    TB: 1e12,
    KiB: 2 ** 10,
    MiB: 2 ** 20,
    GiB: 2 ** 30,
    TiB: 2 ** 40,
  };
  return scalarKind({
    name: "bytes",
    parse(text) {
      const [, count = "", unit = ""] = /^(\d+(?:\.\d+)?)\s*([A-Za-z]*)$/u.exec(text) ?? [];
      const value = Number(count) * (units[unit] ?? Number.NaN);
      if (count === "" || Number.isNaN(value) || (Number.isFinite(value) && !Number.isInteger(value)))
        throw new BadValue("must be a whole number of bytes, such as 1048576 or 1MiB", text);
      return checkBounds(value, bounds, { largest: MAX_SIZE_BYTES, print: String }, text);
    },
    toYaml: (value) => value,
  });
}

/** Durations. Values and bounds are in milliseconds. */
export function durationKind(bounds: Bounds): Kind<number> {
  return scalarKind({
    name: "duration",
    parse(text) {
      const value = parseDuration(text);
      if (value === undefined) throw new BadValue("must be a duration, such as 1h30m, 500ms or 7d", text);
      return checkBounds(value, bounds, { largest: MAX_DURATION_MS, print: formatDuration }, text);
    },
    print: formatDuration,
  });
}

export const stringKind: Kind<string> = textKind((text) => text);

/** @param parse - normalizes a text, or throws {@link BadValue}. */
export function textKind(parse: (text: string) => string): Kind<string> {
  return scalarKind({ name: "string", parse });
}

/**
 * A path prefix such as `/hearth`, or an empty string. Slashes at either end may be missing or
 * repeated.
 */
export const pathPrefixKind: Kind<string> = textKind((text) => {
  const segments = text.split("/").filter((segment) => segment !== "");
  // Other characters, such as `:` and `*`, have a special meaning in routes.
  if (!segments.every((segment) => /^[\w.~-]+$/u.test(segment) && !/^\.+$/u.test(segment)))
    throw new BadValue("must be a path of letters, digits and the characters _ - . ~, such as /hearth", text);
  return segments.map((segment) => `/${segment}`).join("");
});

/** A string that is never printed. */
export const secretKind: Kind<string> = {
  ...scalarKind({ name: "string", parse: (text) => text, print: mask }),
  isSecret: true,
};

/**
 * One of the given strings.
 *
 * @param advice - says what to use instead of values that people may expect to work.
 */
export function choiceKind<const C extends string>(
  oneOf: readonly C[],
  advice: Readonly<Record<string, string>> = {},
): Kind<C> {
  return scalarKind<C>({
    name: "string",
    parse(text) {
      if (Object.hasOwn(advice, text)) throw new BadValue(`cannot be ${text}: ${advice[text]}`);
      const found = oneOf.find((choice) => choice === text);
      if (found === undefined) throw new BadValue(`must be one of ${oneOf.filter(Boolean).join(", ")}`, text);
      return found;
    },
  });
}

/**
 * Strings separated by commas, or a YAML sequence. Surrounding spaces and empty items are dropped.
 */
export function listKind<const C extends string>(oneOf: readonly C[] | undefined): Kind<readonly C[]> {
  return listOf<C>(oneOf ? choiceKind(oneOf) : (stringKind as Kind<C>));
}

/** Host names, converted to lowercase. */
export const hostNamesKind: Kind<readonly string[]> = listOf(
  textKind((text) => {
    const name = text.toLowerCase();
    if (/^[\w-]+(?:\.[\w-]+)*$/u.test(name)) return name;
    throw new BadValue("must be host names without scheme and port, such as profiles.example.com", text);
  }),
);

function listOf<C extends string>(item: Kind<C>): Kind<readonly C[]> {
  const parseItems = (items: readonly string[]): C[] => items.map((text) => item.parse(text));
  const kind = scalarKind<readonly C[]>({
    name: "list",
    parse: (text) =>
      parseItems(
        text
          .split(",")
          .map((part) => part.trim())
          .filter((part) => part !== ""),
      ),
    print: (value) => value.join(","),
  });
  return {
    ...kind,
    read(node, document) {
      const target = resolved(node, document);
      if (!isSeq(target)) return kind.read(target, document);
      return parseItems(target.items.map((child) => scalarText(child as Node, document)));
    },
  };
}

/** A structured value, validated by `schema`. As text, it is YAML or JSON. */
export function structuredKind<T>(schema: ZodType<T>, parseYaml: (text: string) => unknown): Kind<T> {
  const check = (value: unknown): T => {
    const result = schema.safeParse(value);
    if (result.success) return result.data;
    throw new BadValue(result.error.issues.map((issue) => describeIssue(issue, value)).join("; "));
  };
  return {
    name: "yaml",
    isSecret: false,
    parse: (text) => check(parseYaml(text)),
    read: (node, document) => check(resolved(node, document).toJS(document)),
    print: (value) => JSON.stringify(value) ?? "null",
    toYaml: (value) => value,
  };
}

/**
 * A kind whose values are YAML scalars. They are parsed from the source text, so that `0123` keeps
 * its zero.
 */
function scalarKind<T>(parts: {
  name: string;
  parse: (text: string) => T;
  print?: (value: T) => string;
  toYaml?: (value: T) => unknown;
}): Kind<T> {
  const print = parts.print ?? String;
  return {
    name: parts.name,
    isSecret: false,
    parse: parts.parse,
    read: (node, document) => parts.parse(scalarText(node, document)),
    print,
    toYaml: parts.toYaml ?? print,
  };
}

function scalarText(node: Node, document: Document): string {
  const target = resolved(node, document);
  if (!isScalar(target)) throw new BadValue("must be a single value", target.toJS(document));
  return target.source ?? String(target.value);
}

function resolved(node: Node, document: Document): Node {
  if (!isAlias(node)) return node;
  const target = node.resolve(document);
  if (target === undefined) throw new BadValue("refers to an unknown anchor");
  return target;
}

interface Range {
  /** Maximum if the bounds have none. */
  readonly largest: number;
  readonly print: (value: number) => string;
}

/** @param text - the value as given. */
function checkBounds(value: number, bounds: Bounds, { largest, print }: Range, text: string): number {
  const { min = -Infinity, max = largest } = bounds;
  if (value >= min && value <= max) return value;
  if (min !== -Infinity && bounds.max !== undefined)
    throw new BadValue(`must be between ${print(min)} and ${print(max)}`, text);
  throw new BadValue(value < min ? `must be at least ${print(min)}` : `must be at most ${print(max)}`, text);
}

function mask(secret: string): string {
  return secret === "" ? "" : "********";
}

interface SchemaIssue {
  readonly code: string;
  readonly path: readonly PropertyKey[];
  readonly message: string;
  readonly origin?: string;
  readonly minimum?: number | bigint;
  readonly maximum?: number | bigint;
  readonly keys?: readonly string[];
}

/** Describes a validation issue, with its path and the given value. */
function describeIssue(issue: SchemaIssue, value: unknown): string {
  const { code, path } = issue;
  const place = path.length === 0 ? "" : `${path.map(String).join(".")}: `;
  const given = path.reduce<unknown>((inner, key) => (inner as Record<PropertyKey, unknown>)[key], value);
  if (given === undefined) return `${place}is missing`;
  const text = expectedBy(issue);
  // The given value only completes texts such as "must be at least 1". Custom messages may differ.
  const isComplete = code === "invalid_type" || typeof given === "object" || !text.startsWith("must ");
  return `${place}${text}${isComplete ? "" : `, not ${received(given)}`}`;
}

function expectedBy({ code, message, origin, minimum, maximum, keys = [] }: SchemaIssue): string {
  const [counted, unit] = origin === "array" ? ["have", " entries"] : ["be", ""];
  switch (code) {
    case "invalid_type":
      return message.replace(/^Invalid input: expected (.+), received (.+)$/u, "must be of type $1, not $2");
    case "too_small":
      return `must ${counted} at least ${minimum}${unit}`;
    case "too_big":
      return `must ${counted} at most ${maximum}${unit}`;
    case "unrecognized_keys":
      return `unknown key ${keys.join(", ")}`;
    default:
      return message;
  }
}
