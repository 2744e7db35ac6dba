/*
 * A report is a result in two forms: blocks of text for people and assistants, and data for
 * programs. The blocks don't say how they look, so that a terminal, a Markdown summary and an MCP
 * result can each lay them out. Text from profiles is untrusted, and reaches a reader only through
 * `renderText`, which removes control characters.
 */
import type { CallPair } from "@hearth/analysis";

import { plural } from "./text/numbers.ts";
import { printable } from "./text/printable.ts";
import { shortVersion, type Tone } from "./text/verdicts.ts";

export interface Report<Data = object> {
  readonly blocks: readonly Block[];
  /** The page of the UI that shows the same. Local files have none. */
  readonly link?: string | undefined;
  /** The function that the command suggests inspecting next, if any. */
  readonly suggestedFunction?: string | undefined;
  /**
   * The profiles in which to inspect that function, if they are fewer than those the user named.
   */
  readonly suggestedSource?: string;
  /** Their profile type, if it is not the one that the user named. */
  readonly suggestedType?: string | undefined;
  /** The result as JSON, with full names and exact values. */
  readonly data: Data;
}

export type Block = Paragraph | Table;

export interface Paragraph {
  readonly type: "paragraph";
  /** The part to emphasize. */
  readonly headline?: Text;
  readonly text: Text;
  readonly tone?: Tone;
}

export interface Table {
  readonly type: "table";
  readonly columns: readonly Column[];
  readonly rows: readonly Row[];
  /** The number of rows that exist, including those that were left out. */
  readonly rowCount: number;
  /** Names one row, such as "function". */
  readonly noun: string;
}

export interface Column {
  readonly title: string;
  readonly isNumber?: boolean;
}

export interface Row {
  readonly cells: readonly Text[];
  /** The row's part of the whole, from 0 to 1, which a terminal draws as a bar. */
  readonly share?: number;
  readonly tone?: Tone;
}

/**
 * Untrusted text, usually from a profile. The kind `value` is for a service, a label, a version or
 * the like.
 */
export interface Name {
  readonly kind: "function" | "value" | "location" | "message";
  readonly text: string;
}

export type Text = string | Name | readonly Text[];

type Write = (text: string) => string;

/** How an output format writes each kind of text. Without `message`, `words` is used for it. */
export type Style = Readonly<Record<Exclude<Name["kind"], "message"> | "words", Write> & { message?: Write }>;

/** Converts text to a string in an output format, and removes control characters. */
export function renderText(content: Text, style: Style): string {
  if (typeof content === "string") return style.words(withAsciiPunctuation(printable(content)));
  if ("kind" in content) return (style[content.kind] ?? style.words)(printable(content.text));
  return content.map((part) => renderText(part, style)).join("");
}

/** Joins words and names, as in text`in ${code(name)}`. */
export function text(words: TemplateStringsArray, ...parts: readonly Text[]): Text {
  return words.flatMap((each, index) => [each, parts[index] ?? ""]);
}

export function code(functionName: string): Name {
  return { kind: "function", text: functionName };
}

export function value(name: string): Name {
  return { kind: "value", text: name };
}

/** Wraps a sentence from elsewhere, such as the server, which may contain untrusted names. */
export function message(words: string): Name {
  return { kind: "message", text: words };
}

/** Returns a source position such as `shop/sku.go:42`, or no text if the profiles have none. */
export function location({ file, line }: { readonly file: string; readonly line: number }): Text {
  if (file === "") return line > 0 ? `line ${line}` : "";
  return { kind: "location", text: file.replace(/^file:\/\//u, "") + (line > 0 ? `:${line}` : "") };
}

export function callPair({ caller, callee }: Pick<CallPair, "caller" | "callee">): Text {
  return caller && callee ? text`${code(caller)} → ${code(callee)}` : code(caller || callee);
}

/** Converts a sentence of the server, in which backticks enclose the names of functions. */
export function sentence(summary: string): Text {
  return summary.split("`").map((part, index) => (index % 2 === 0 ? shortVersion(part) : code(part)));
}

export function paragraph(content: Text, tone?: Tone): Paragraph {
  return { type: "paragraph", text: content, ...(tone && { tone }) };
}

/**
 * Creates a table, without the columns that are empty in every row.
 *
 * @param noun - names one row, such as "function".
 * @param titles - the column headers. A leading `>` means that the column has numbers.
 * @param rowCount - the number of rows, including those that were left out of `rows`.
 */
export function table(
  noun: string,
  titles: readonly string[],
  rows: readonly Row[],
  rowCount = rows.length,
): Table {
  const columns = titles.map((title) => ({
    title: title.replace(/^>/u, ""),
    isNumber: title.startsWith(">"),
  }));
  const isUsed = (_: unknown, index: number): boolean => rows.some(({ cells }) => cells[index] !== "");
  return {
    type: "table",
    noun,
    rowCount,
    columns: columns.filter(isUsed),
    rows: rows.map((row) => ({ ...row, cells: row.cells.filter(isUsed) })),
  };
}

/** Returns a note such as "12 more functions", or "" if no row is left out. */
export function omittedRows({ rows, rowCount, noun }: Table): string {
  return rowCount > rows.length ? plural(rowCount - rows.length, `more ${noun}`) : "";
}

/** Replaces the UI's thin space and minus sign, so that the output can be searched and parsed. */
function withAsciiPunctuation(words: string): string {
  return words.replaceAll("\u2009", " ").replaceAll("\u2212", "-");
}
