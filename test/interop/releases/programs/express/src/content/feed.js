import { createHash } from "node:crypto";

import { escapeHtml, excerpt, formatDate } from "./text.js";

export function renderFeed(articles) {
  return `<?xml version="1.0"?><rss version="2.0"><channel>${articles.map(feedItem).join("")}</channel></rss>`;
}

function feedItem(article) {
  return `<item>
    <title>${escapeHtml(article.title)}</title>
    <link>${new URL(`/articles/${article.id}`, "https://magazine.example.com")}</link>
    <guid>${createHash("sha1").update(article.body).digest("hex")}</guid>
    <description>${formatDate(article.published)}: ${escapeHtml(excerpt(article))}</description>
  </item>`;
}
