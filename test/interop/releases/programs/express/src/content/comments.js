import { deflateSync } from "node:zlib";

import { marked } from "marked";

import { countTerms, escapeHtml } from "./text.js";

const recent = [];

/** Spam repeats itself, so it has few distinct words and compresses well. */
export function spamScore(text) {
  const variety = countTerms(text).size / text.split(/\s+/).length;
  return 1 - (variety + deflateSync(text).length / text.length) / 2;
}

export function addComment(article, comment) {
  const html = marked.parse(escapeHtml(comment.text));
  recent.push({ article, ...comment, html, letters: [...comment.text] });
  if (recent.length > 20) recent.shift();
  return html;
}
