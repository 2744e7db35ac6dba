import { Router } from "express";
import { z } from "zod";

import { addComment, spamScore } from "../content/comments.js";
import { renderArticle } from "../content/pages.js";
import { relatedArticles } from "../content/related.js";
import { ARTICLES } from "../content/store.js";

const Comment = z.object({ email: z.string().email(), text: z.string().trim().min(1).max(20_000) });

export const articles = Router();

articles.param("id", (request, response, next, id) => {
  response.locals.article = ARTICLES[Number(id)];
  next(response.locals.article ? undefined : "route");
});

articles.get("/:id", (request, response) => {
  const { article } = response.locals;
  response.send(renderArticle(article, relatedArticles(article)));
});

articles.post("/:id/comments", (request, response) => {
  const comment = Comment.parse(request.body);
  const isHeld = spamScore(comment.text) > 0.5;
  response.status(201).json({ isHeld, html: addComment(response.locals.article, comment) });
});
