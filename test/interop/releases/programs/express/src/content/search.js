import { ARTICLES } from "./store.js";
import { countTerms } from "./text.js";

const MAX_HITS = 1750;

const POSTINGS = new Map();
for (const article of ARTICLES) {
  for (const [term, count] of countTerms(article.body)) {
    if (!POSTINGS.has(term)) POSTINGS.set(term, []);
    POSTINGS.get(term).push({ article, count });
  }
}

export function search(query) {
  const hits = [...countTerms(query).keys()].flatMap(lookUp).slice(0, MAX_HITS);
  return mergeHits(hits).sort((a, b) => b.score - a.score);
}

function lookUp(prefix) {
  return [...POSTINGS]
    .filter(([term]) => term.startsWith(prefix))
    .flatMap(([, postings]) => {
      const rarity = Math.log(ARTICLES.length / postings.length);
      return postings.map(({ article, count }) => ({ article, score: rarity * Math.sqrt(count) }));
    });
}

function mergeHits(hits) {
  const merged = new Map();
  for (const { article, score } of hits) {
    merged.set(article, { article, score: score + (merged.get(article)?.score ?? 0) });
  }
  return [...merged.values()];
}
