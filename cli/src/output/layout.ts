import { basename } from "node:path";
import { styleText } from "node:util";
import { parseFunctionName } from "@hearth/analysis";
import {
  omittedRows,
  renderText,
  type Paragraph,
  type Report,
  type Style,
  type Table,
} from "@hearth/reports";
import { shortNamesFor } from "@hearth/reports/text/short-names";
import type { Tone } from "@hearth/reports/text/verdicts";
import stringWidth from "string-width";
import wrapAnsi from "wrap-ansi";

export interface Screen {
  /**
   * The width in columns. Undefined if the output is not a terminal, in which case tables get no
   * bar charts and no text is cut.
   */
  readonly width: number | undefined;
  readonly hasColor: boolean;
}

/** The color of each tone: a cost that rose, a cost that fell, and text of little importance. */
const COLORS = { more: "red", less: "green", quiet: "dim" } as const;
const GAP = "  ";
const BAR_WIDTH = 8;
const BAR_ENDS = " ▏▎▍▌▋▊▉";
/** Text columns are never cut to less than this, even if the table is then too wide. */
const MIN_TEXT_WIDTH = 12;

/** Names are as short as in the UI's lists. `--json` has the full ones. */
export const SHORT_NAMES: Style = {
  words: (words) => words,
  value: (name) => name,
  function: (name) => parseFunctionName(name).short,
  location: (path) => path.split("/").slice(-2).join("/"),
};

/** Turns a report into lines of text. */
export function layOut({ blocks, link }: Pick<Report, "blocks" | "link">, screen: Screen): string {
  const parts = blocks.map((block, index) => {
    const previous = blocks[index - 1];
    const joins =
      !previous || (block.type === "paragraph" && !block.headline && previous.type === "paragraph");
    return (
      (joins ? "" : "\n") + (block.type === "table" ? tableText(block, screen) : paragraphText(block, screen))
    );
  });
  // A link stays in one line, so that it can be clicked.
  if (link !== undefined) parts.push(`\n${colored(renderText(link, SHORT_NAMES), "quiet", screen)}`);
  return `${parts.join("\n")}\n`;
}

function paragraphText({ headline, text, tone }: Paragraph, screen: Screen): string {
  const [first, rest] = [renderText(headline ?? "", SHORT_NAMES), renderText(text, SHORT_NAMES)];
  const parts = headline
    ? [colored(bold(first, screen), tone === "quiet" ? undefined : tone, screen), rest]
    : [colored(rest, tone, screen)];
  const line = parts
    .filter(Boolean)
    .join(first.length + rest.length < 70 && /[.:]$/u.test(first) ? " " : "\n");
  return screen.width ? wrapAnsi(line, screen.width) : line;
}

function tableText(table: Table, screen: Screen): string {
  const { columns, rows } = table;
  const titles = columns.map(({ title }) => renderText(title, SHORT_NAMES).toUpperCase());
  const availableWidth = (screen.width ?? Infinity) - GAP.length * (columns.length - 1);
  const widthsOf = (texts: readonly string[][]): number[] =>
    titles.map((title, at) =>
      texts.reduce((most, row) => Math.max(most, stringWidth(row[at]!)), stringWidth(title)),
    );
  // If space is short, file paths are first reduced to their base names.
  const wideCells = cellsOf(table, SHORT_NAMES);
  const cells =
    sumOf(widthsOf(wideCells)) <= availableWidth
      ? wideCells
      : cellsOf(table, { ...SHORT_NAMES, location: basename });
  const widths = widthsOf(cells);
  // Names matter more than bars.
  const hasBars =
    screen.width !== undefined &&
    rows[0]?.share !== undefined &&
    sumOf(widths) + BAR_WIDTH + GAP.length <= availableWidth;
  while (sumOf(widths) > availableWidth) {
    const widest = Math.max(...widths.filter((_, at) => !columns[at]!.isNumber));
    if (widest <= MIN_TEXT_WIDTH) break;
    widths[widths.findLastIndex((width, at) => width === widest && !columns[at]!.isNumber)] = Math.min(
      widest - 1,
      availableWidth,
    );
  }
  const lineOf = (texts: readonly string[], share: number): string => {
    const padded = texts.map((text, at) => fitted(text, widths[at]!, columns[at]!.isNumber));
    if (hasBars)
      padded.splice(
        columns.findIndex(({ isNumber }) => !isNumber),
        0,
        bar(share),
      );
    return padded.join(GAP).trimEnd();
  };
  const omitted = omittedRows(table);
  return [
    bold(lineOf(titles, 0), screen),
    ...rows.map(({ share = 0, tone }, index) => colored(lineOf(cells[index]!, share), tone, screen)),
    ...(omitted === "" ? [] : [colored(`… and ${omitted}`, "quiet", screen)]),
  ].join("\n");
}

function cellsOf({ rows }: Table, style: Style): string[][] {
  const names: string[] = [];
  const note = (name: string): string => {
    names.push(name);
    return name;
  };
  for (const { cells } of rows) renderText(cells, { ...style, function: note });
  const distinct = shortNamesFor(names);
  return rows.map(({ cells }) => cells.map((cell) => renderText(cell, { ...style, function: distinct })));
}

/** Pads or cuts text to a width. A name loses its middle, a list or "caller → callee" its end. */
function fitted(text: string, width: number, isRightAligned = false): string {
  let result = text;
  if (stringWidth(text) > width) {
    const characters = Array.from(text);
    for (let kept = Math.min(width - 1, characters.length - 1); stringWidth(result) > width; kept--) {
      const start = / → |, /u.test(text) ? kept : Math.ceil(kept / 2);
      const end = characters.length - (kept - start);
      result = `${characters.slice(0, start).join("")}…${characters.slice(end).join("")}`;
    }
  }
  const padding = " ".repeat(width - stringWidth(result));
  return isRightAligned ? padding + result : result + padding;
}

function sumOf(widths: readonly number[]): number {
  return widths.reduce((sum, width) => sum + width, 0);
}

function bar(share: number): string {
  const eighths = Math.round(Math.min(1, share) * BAR_WIDTH * 8);
  return ("█".repeat(eighths >> 3) + BAR_ENDS[eighths & 7]!).slice(0, BAR_WIDTH).padEnd(BAR_WIDTH);
}

function bold(text: string, { hasColor }: Screen): string {
  return hasColor ? styleText("bold", text, { validateStream: false }) : text;
}

function colored(text: string, tone: Tone | undefined, { hasColor }: Screen): string {
  return hasColor && tone ? styleText(COLORS[tone], text, { validateStream: false }) : text;
}
