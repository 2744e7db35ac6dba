import { briefQuote, goQuote } from "./go-quote.ts";
import type { MatcherBudget } from "./matcher-budget.ts";

/** A token of a selector. `text` is the source text, or the content of a string. */
export interface Token {
  readonly type: "identifier" | "string" | "operator" | "{" | "}" | "," | "end" | "other";
  readonly text: string;
  /** Describes the token in error messages. */
  readonly description: string;
  /** Index of the first UTF-16 unit in the selector. */
  readonly start: number;
}

/** A syntax error and its position, an index into the selector. */
export class SelectorProblem extends Error {
  override readonly name = "SelectorProblem";
  readonly position: number;

  constructor(message: string, position: number) {
    super(message);
    this.position = position;
  }
}

/** A string with one character per byte. Appending to it is much cheaper than joining buffers. */
type ByteString = string;

const BLANK_OR_COMMENT = /(?:[ \t\r\n]+|#[^\r\n]*)*/y;
/**
 * Metric names may contain colons, so that a whole profile type is one name. Label names, inside
 * braces, may not.
 */
const OUTER_NAME = /[a-zA-Z_:][a-zA-Z0-9_:]*/y;
const INNER_NAME = /[a-zA-Z_][a-zA-Z0-9_]*/y;
const OPERATOR = /=~|!~|!=|=/y;

/** Characters of a string that need no escape. */
const PLAIN_IN_DOUBLE_QUOTES = /[^"\\\n]*/y;
const PLAIN_IN_SINGLE_QUOTES = /[^'\\\n]*/y;

/**
 * Splits a selector into tokens on demand. What a character means depends on whether it is inside
 * braces.
 */
export class SelectorLexer {
  readonly #source: string;
  readonly #budget: MatcherBudget;
  #position = 0;
  #isInside = false;

  /** @param budget - limits the number of escape sequences. */
  constructor(source: string, budget: MatcherBudget) {
    this.#source = source;
    this.#budget = budget;
  }

  /** @throws {SelectorProblem} if no token begins here. */
  next(): Token {
    this.#take(BLANK_OR_COMMENT);
    const start = this.#position;
    const character = this.#character();
    if (character === "") return this.#end(start);
    if (character === '"' || character === "'") return this.#quoted(start, character);
    if (character === "`") return this.#raw(start);
    return this.#isInside ? this.#inside(start, character) : this.#outside(start, character);
  }

  #end(start: number): Token {
    if (this.#isInside) throw new SelectorProblem("unexpected end of input inside braces", start);
    return { type: "end", text: "", description: "end of input", start };
  }

  #outside(start: number, character: string): Token {
    const name = this.#take(OUTER_NAME);
    if (name !== "")
      return { type: "identifier", text: name, description: `identifier ${briefQuote(name)}`, start };
    this.#position += character.length;
    if (character === "{") {
      this.#isInside = true;
      return { type: "{", text: "{", description: goQuote("{"), start };
    }
    return { type: "other", text: character, description: goQuote(character), start };
  }

  #inside(start: number, character: string): Token {
    const name = this.#take(INNER_NAME);
    if (name !== "")
      return { type: "identifier", text: name, description: `identifier ${briefQuote(name)}`, start };
    const operator = this.#take(OPERATOR);
    if (operator !== "") return { type: "operator", text: operator, description: goQuote(operator), start };
    this.#position += character.length;
    if (character === ",") return { type: ",", text: ",", description: goQuote(","), start };
    if (character === "}") {
      this.#isInside = false;
      return { type: "}", text: "}", description: goQuote("}"), start };
    }
    throw new SelectorProblem(`unexpected character inside braces: '${character}'`, start);
  }

  #raw(start: number): Token {
    const close = this.#source.indexOf("`", start + 1);
    if (close < 0) throw new SelectorProblem("unterminated raw string", start);
    this.#position = close + 1;
    return this.#string(start, this.#source.slice(start + 1, close));
  }

  #quoted(start: number, quote: string): Token {
    this.#position = start + 1;
    let bytes: ByteString = "";
    const plain = quote === '"' ? PLAIN_IN_DOUBLE_QUOTES : PLAIN_IN_SINGLE_QUOTES;
    for (;;) {
      bytes += utf8Bytes(this.#take(plain));
      const character = this.#character();
      if (character === "" || character === "\n") {
        throw new SelectorProblem("unterminated quoted string", start);
      }
      this.#position += character.length;
      if (character === quote) return this.#string(start, Buffer.from(bytes, "latin1").toString());
      this.#budget.addEscape();
      bytes += this.#escape(start, quote);
    }
  }

  #string(start: number, text: string): Token {
    const written = this.#source.slice(start, this.#position);
    return { type: "string", text, description: `string ${briefQuote(written)}`, start };
  }

  /**
   * Decodes an escape sequence after the backslash, as in Go. An escape may stand for a single byte
   * of a longer UTF-8 character.
   */
  #escape(start: number, quote: string): ByteString {
    const character = this.#character();
    if (character === "") throw new SelectorProblem("escape sequence not terminated", start);
    const short = SHORT_ESCAPES.get(character) ?? (character === quote ? quote : undefined);
    if (short === undefined) return this.#numeric(start, character);
    this.#position += 1;
    return short;
  }

  #numeric(start: number, character: string): ByteString {
    const octal = this.#take(OCTAL_ESCAPE);
    if (octal !== "") return byte(parseInt(octal, 8), start);
    const hex = this.#take(HEX_ESCAPE);
    if (hex.startsWith("x")) return byte(parseInt(hex.slice(1), 16), start);
    if (hex !== "") return codePoint(parseInt(hex.slice(1), 16), start);
    if (/[0-7xuU]/.test(character)) {
      throw new SelectorProblem("illegal character in escape sequence", start);
    }
    throw new SelectorProblem(`unknown escape sequence ${unicodeName(character)}`, start);
  }

  /** The code point at the current position, or an empty string at the end. */
  #character(): string {
    const code = this.#source.codePointAt(this.#position);
    return code === undefined ? "" : String.fromCodePoint(code);
  }

  /** Consumes and returns the match of a sticky pattern. */
  #take(pattern: RegExp): string {
    pattern.lastIndex = this.#position;
    const taken = pattern.exec(this.#source)?.[0] ?? "";
    this.#position += taken.length;
    return taken;
  }
}

const OCTAL_ESCAPE = /[0-7]{3}/y;
const HEX_ESCAPE = /x[0-9a-fA-F]{2}|u[0-9a-fA-F]{4}|U[0-9a-fA-F]{8}/y;

const SHORT_ESCAPES = new Map([
  ["a", "\u0007"],
  ["b", "\b"],
  ["f", "\f"],
  ["n", "\n"],
  ["r", "\r"],
  ["t", "\t"],
  ["v", "\v"],
  ["\\", "\\"],
]);

function byte(value: number, start: number): ByteString {
  if (value > 0xff) throw new SelectorProblem("escape sequence is an invalid byte", start);
  return String.fromCharCode(value);
}

function codePoint(value: number, start: number): ByteString {
  if (value > 0x10ffff || (value >= 0xd800 && value <= 0xdfff)) {
    throw new SelectorProblem("escape sequence is an invalid Unicode code point", start);
  }
  return utf8Bytes(String.fromCodePoint(value));
}

function utf8Bytes(text: string): ByteString {
  const isAscii = Buffer.byteLength(text) === text.length;
  return isAscii ? text : Buffer.from(text).toString("latin1");
}

/** Formats a character for an error message, as in `U+0071 'q'`. */
function unicodeName(character: string): string {
  const digits = (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0");
  return `U+${digits} '${character}'`;
}
