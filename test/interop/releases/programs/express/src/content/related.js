import { ARTICLES } from "./store.js";
import { countTerms } from "./text.js";

const TERMS = ARTICLES.map((article) => countTerms(article.body));

export function relatedArticles(article) {
  const candidates = ARTICLES.slice(-100).filter((other) => other !== article);
  const own = TERMS[article.id];
  const scored = candidates.map((other) => {
    const terms = TERMS[other.id];
    let shared = 0;
    for (const [term, count] of own) shared += count * (terms.get(term) ?? 0);
    return { other, score: shared / Math.sqrt(own.size * terms.size) };
  });
  return scored
    .sort((a, b) => b.score - a.score)
    .slice(0, 6)
    .map(({ other }) => other);
}
