import { marked } from "marked";

import { escapeHtml, excerpt } from "./text.js";

export function renderArticle(article, related) {
  const tokens = marked.lexer(article.body);
  const teasers = related.map(
    (other) => `<li>${escapeHtml(other.title)}: ${escapeHtml(excerpt(other))}</li>`,
  );
  return `<!doctype html><title>${escapeHtml(article.title)}</title>
    <nav>${tableOfContents(tokens)}</nav>
    <main>${marked.parser(tokens)}</main>
    <aside><ul>${teasers.join("")}</ul></aside>`;
}

function tableOfContents(tokens) {
  return tokens
    .filter((token) => token.type === "heading")
    .map(({ text }) => `<a href="#${encodeURIComponent(text)}">${escapeHtml(text)}</a>`)
    .join("");
}
