import { briefQuote, goQuote } from "./go-quote.ts";
import type { MatcherBudget } from "./matcher-budget.ts";

/** A token in a selector. `text` is its source text, or the unquoted value of a string. */
export interface Token {
  readonly type: "identifier" | "string" | "operator" | "{" | "}" | "," | "end" | "other";
  readonly text: string;
  /** The text used to describe the token in error messages. */
  readonly description: string;
  /** The offset of the token in the selector, in UTF-16 code units. */
  readonly start: number;
}

/** A syntax error in a selector. `position` is the offset at which the error was found. */
export class SelectorProblem extends Error {
  override readonly name = "SelectorProblem";
  readonly position: number;

  constructor(message: string, position: number) {
    super(message);
    this.position = position;
  }
}

/**
 * Binary data stored in a string, with one byte per character. Appending to a string is much
 * cheaper than concatenating buffers.
 */
type ByteString = string;

const BLANK_OR_COMMENT = /[ \t\r\n]*(?:#[^\r\n]*(?:[\r\n][ \t\r\n]*|$))*/y;
/**
 * The patterns for identifiers outside and inside braces. The metric name outside the braces may
 * contain colons, so that a full profile type is read as one identifier. Label names inside the
 * braces cannot contain colons. Unlike in Prometheus, they may contain dots without being quoted,
 * because people type `k8s.pod.name` as they see it.
 */
const OUTER_NAME = /[a-zA-Z_:][a-zA-Z0-9_:]*/y;
const INNER_NAME = /[a-zA-Z_][a-zA-Z0-9_.]*/y;
const OPERATOR = /=~|!~|!=|=/y;

/** These match the contents of a string up to the next backslash, newline or closing quote. */
const PLAIN_IN_DOUBLE_QUOTES = /[^"\\\n]*/y;
const PLAIN_IN_SINGLE_QUOTES = /[^'\\\n]*/y;

/**
 * Reads the tokens of a selector one at a time. The lexer tracks whether it is inside braces,
 * because different tokens are valid there.
 */
export class SelectorLexer {
  readonly #source: string;
  readonly #budget: MatcherBudget;
  #position = 0;
  #isInside = false;

  /**
   * Creates a lexer for the selector in `source`.
   *
   * @param budget - limits the number of escape sequences.
   */
  constructor(source: string, budget: MatcherBudget) {
    this.#source = source;
    this.#budget = budget;
  }

  /**
   * Skips whitespace and comments, then consumes and returns the next token.
   *
   * @throws {SelectorProblem} if there is no valid token at the current position.
   */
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
   * Decodes a Go-style escape sequence whose backslash has already been consumed. It returns bytes
   * rather than a string, because an escape may represent just one byte of a multi-byte UTF-8
   * character.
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

  /** Returns the current character without consuming it, or "" at the end of the input. */
  #character(): string {
    const code = this.#source.codePointAt(this.#position);
    return code === undefined ? "" : String.fromCodePoint(code);
  }

  /** Consumes and returns what a sticky (`/y`) pattern matches at the current position. */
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
