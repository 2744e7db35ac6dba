const ENTITIES = { "&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;" };
const DATES = new Intl.DateTimeFormat("en-GB", { dateStyle: "long", timeZone: "UTC" });

export function escapeHtml(text) {
  return text.replaceAll(/[&<>"]/g, (character) => ENTITIES[character]);
}

export function formatDate(date) {
  return DATES.format(date);
}

export function countTerms(text) {
  const counts = new Map();
  for (const term of text.toLowerCase().match(/\p{L}+/gu) ?? [])
    counts.set(term, (counts.get(term) ?? 0) + 1);
  return counts;
}

export function excerpt(article) {
  const plain = article.body
    .slice(0, 400)
    .replaceAll(/\[([^\]]*)\]\([^)]*\)/g, "$1")
    .replaceAll(/[#*_-]/g, "");
  return `${plain.trim().split(/\s+/).slice(0, 30).join(" ")}…`;
}
