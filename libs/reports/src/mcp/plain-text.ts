import { message, omittedRows, renderText, type Block, type Report, type Style } from "../report.ts";
import { formatQuery, parseAddress } from "../text/address.ts";

/** A result becomes part of an AI assistant's limited context, so it must be small. */
export const MAX_RESULT_BYTES = 4000;

const MAX_NAME_LENGTH = 120;
const MAX_MESSAGE_LENGTH = 600;
const MAX_WORDS_BYTES = 1000;
const MAX_WARNING_LENGTH = 250;
const MAX_LINK_BYTES = 800;
const MAX_WARNINGS = 2;

/** Names are untrusted, so they are quoted, and any quote inside them is escaped or replaced. */
const STYLE: Style = {
  words: (words) => cut(words, MAX_WORDS_BYTES),
  message: (words) => JSON.stringify(elided(words, MAX_MESSAGE_LENGTH)),
  function: (name) => `\`${elided(name, MAX_NAME_LENGTH).replaceAll("`", "'")}\``,
  value: (name) => JSON.stringify(elided(name, MAX_NAME_LENGTH)),
  location: (path) => JSON.stringify(elided(path, MAX_NAME_LENGTH)),
};

/** Writes a report in at most {@link MAX_RESULT_BYTES}. Tables lose rows until it fits. */
export function plainText(
  { blocks, link }: Pick<Report, "blocks" | "link">,
  warnings: Iterable<string>,
): string {
  const end = [
    ...[...warnings]
      .slice(0, MAX_WARNINGS)
      .map((warning) =>
        cut(`Warning: ${renderText(message(elided(warning, MAX_WARNING_LENGTH)), STYLE)}`, MAX_WORDS_BYTES),
      ),
    ...(link === undefined ? [] : [`UI: ${shortLink(link)}`]),
  ];
  const availableBytes = MAX_RESULT_BYTES - sizeOf(["", ...end].join("\n"));
  const bodyWith = (maxRows: number): string => blocks.map((block) => blockText(block, maxRows)).join("\n");
  let maxRows = Math.max(1, ...blocks.map((block) => (block.type === "table" ? block.rows.length : 0)));
  while (maxRows > 1 && sizeOf(bodyWith(maxRows)) > availableBytes) maxRows = Math.floor(0.8 * maxRows);
  return [cut(bodyWith(maxRows), availableBytes), ...end].join("\n");
}

/** A link with a huge name in it still leads to the right page and tenant without its other parameters. */
function shortLink(link: string): string {
  if (sizeOf(link) <= MAX_LINK_BYTES) return link;
  const [page = "", search = ""] = link.split("?");
  return cut(page + formatQuery({ tenant: parseAddress("", search).get("tenant") }), MAX_LINK_BYTES);
}

function blockText(block: Block, maxRows: number): string {
  if (block.type === "paragraph")
    return [block.headline ?? "", block.text]
      .map((part) => renderText(part, STYLE))
      .join(" ")
      .trim();
  const rows = block.rows.slice(0, maxRows);
  const lines = [block.columns.map(({ title }) => title), ...rows.map(({ cells }) => cells)];
  const omitted = omittedRows({ ...block, rows });
  return [
    ...lines.map((cells) =>
      cells
        .map((cell) => renderText(cell, STYLE))
        .join(" | ")
        .replace(/(?<![ |])[ |]+$/u, ""),
    ),
    ...(omitted === "" ? [] : [`(${omitted})`]),
  ].join("\n");
}

/** Keeps more of the end, where a name is most specific. */
function elided(name: string, maxLength: number): string {
  if (name.length <= maxLength) return name;
  return `${name.slice(0, maxLength / 3)}…${name.slice((-2 * maxLength) / 3)}`.toWellFormed();
}

function cut(text: string, maxBytes: number): string {
  if (sizeOf(text) <= maxBytes) return text;
  const suffix = "… (cut)";
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(maxBytes - sizeOf(suffix)));
  return withoutOpenQuote(text.slice(0, read)) + suffix;
}

/** Drops an unclosed quote, which would pair with the next one and leave a name unquoted. */
function withoutOpenQuote(text: string): string {
  let start: number | undefined;
  for (let at = 0; at < text.length; at++) {
    if (start === undefined) start = text[at] === '"' || text[at] === "`" ? at : undefined;
    else if (text[at] === text[start]) start = undefined;
    else if (text[at] === "\\" && text[start] === '"') at++;
  }
  return text.slice(0, start);
}

function sizeOf(text: string): number {
  return new TextEncoder().encode(text).length;
}
