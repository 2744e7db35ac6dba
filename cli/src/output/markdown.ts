import { omittedRows, renderText, type Block, type Report, type Style } from "@hearth/reports";
import { SHORT_NAMES } from "./layout.ts";

const MAX_NAME_LENGTH = 200;

/** Names go into code spans, where they cannot add links, images or mentions to a pull request. */
const STYLE: Style = {
  words: (words) => words.replaceAll(/[\\`*_[\]<>|&~@#]|:(?=\/\/)/gu, "\\$&"),
  value: codeSpan,
  function: (name) => codeSpan(SHORT_NAMES.function(name)),
  location: (path) => codeSpan(SHORT_NAMES.location(path)),
};

/** Writes a report as GitHub's Markdown. It ends in an empty line, so that more text can follow. */
export function markdown(title: string, { blocks, link }: Report): string {
  const end = link === undefined ? [] : [`[Open in Hearth](<${renderText(link, SHORT_NAMES)}>)`];
  return `${[`### ${renderText(title, STYLE)}`, ...blocks.map(blockText), ...end].join("\n\n")}\n\n`;
}

function blockText(block: Block): string {
  if (block.type === "paragraph")
    return `${block.headline ? `**${renderText(block.headline, STYLE)}** ` : ""}${renderText(block.text, STYLE)}`.trim();
  const lines = [
    block.columns.map(({ title }) => renderText(title, STYLE)),
    block.columns.map(({ isNumber }) => (isNumber ? "--:" : "---")),
    ...block.rows.map(({ cells }) => cells.map((cell) => renderText(cell, STYLE))),
  ];
  const omitted = omittedRows(block);
  return lines.map((cells) => `| ${cells.join(" | ")} |`).join("\n") + (omitted && `\n\n… and ${omitted}`);
}

function codeSpan(name: string): string {
  return `\`${name.slice(0, MAX_NAME_LENGTH).replaceAll("`", "'").replaceAll("|", "\\|") || " "}\``;
}
