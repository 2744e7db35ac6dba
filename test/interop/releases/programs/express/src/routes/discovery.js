import { Router } from "express";

import { renderFeed } from "../content/feed.js";
import { search } from "../content/search.js";
import { ARTICLES } from "../content/store.js";
import { excerpt } from "../content/text.js";

export const discovery = Router();

discovery.get("/search", (request, response) => {
  const hits = search(String(request.query.q)).slice(0, 30);
  response.json(hits.map(({ article, score }) => ({ title: article.title, score, text: excerpt(article) })));
});

discovery.get("/feed.xml", (request, response) => {
  response.type("application/rss+xml").send(renderFeed(ARTICLES.slice(-72)));
});
