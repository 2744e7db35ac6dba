import type { Random } from "@hearth/runtime";

import { below, pick, type Service } from "../service.ts";

const SYLLABLES = ["ba", "ko", "mi", "ren", "tu", "sal", "vo", "ni", "der", "pa", "lu", "gen"];

function words(count: number, random: Random): string[] {
  return Array.from({ length: count }, () => pick(SYLLABLES, random) + pick(SYLLABLES, random));
}

export const EXPRESS: Service = {
  name: "express",
  tools: ["node", "npm"],
  download: ["npm install --no-audit --no-fund"],
  // Node.js would resolve a symbolic link, and report paths outside the application.
  build: ['cp -al "$INSTALLED/node_modules" .'],
  start: "node src/server.js",
  sourceExtension: ".js",
  cpuProfileType: "process_cpu:cpu:nanoseconds:wall:nanoseconds",
  requestsPerSecond: 13,
  warmUpRequests: 600,
  endpoints: [
    { name: "article", weight: 4, request: (random) => ({ path: `/articles/${below(900, random)}` }) },
    {
      name: "search",
      weight: 2,
      request: (random) => ({ path: `/search?q=${words(3, random).join("+")}` }),
    },
    { name: "feed", weight: 1, request: () => ({ path: "/feed.xml" }) },
    {
      name: "comment",
      weight: 1,
      request: (random) => ({
        path: `/articles/${below(900, random)}/comments`,
        body: { email: "reader@example.com", text: words(400 + below(800, random), random).join(" ") },
      }),
    },
  ],
  regressions: [
    {
      name: "library-call",
      functionName: "formatDate",
      file: "src/content/text.js",
      before: "  return DATES.format(date);",
      after: `  const options = { dateStyle: "long", timeZone: "Europe/London" };
  return new Intl.DateTimeFormat("en-GB", options).format(date);`,
    },
    {
      name: "more-work",
      functionName: "relatedArticles",
      file: "src/content/related.js",
      before: "  const candidates = ARTICLES.slice(-100).filter((other) => other !== article);",
      after: `  // Older articles deserve readers too.
  const candidates = ARTICLES.slice(-195).filter((other) => other !== article);`,
    },
    {
      name: "quadratic",
      functionName: "mergeHits",
      file: "src/content/search.js",
      before: `  for (const { article, score } of hits) {
    merged.set(article, { article, score: score + (merged.get(article)?.score ?? 0) });`,
      after: `  for (const { article } of hits) {
    const own = hits.filter((hit) => hit.article.id === article.id);
    merged.set(article, { article, score: own.length * Math.max(...own.map((hit) => hit.score)) });`,
    },
    {
      name: "shared-helper",
      functionName: "excerpt",
      file: "src/content/text.js",
      before: "    .slice(0, 400)",
      after: `    .slice(0, 4000)
    .replaceAll(/\\s+/g, " ")
    .normalize("NFKD")
    .replaceAll(/\\p{Diacritic}/gu, "")`,
    },
  ],
  leak: {
    name: "leak",
    profileType: "memory:inuse_space:bytes:inuse_space:bytes",
    functionName: "addComment",
    file: "src/content/comments.js",
    before: "recent.length > 20",
    after: "recent.size > 20",
  },
};
