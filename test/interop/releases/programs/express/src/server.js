// An online magazine, with articles, search, a feed and comments.
import Pyroscope from "@pyroscope/nodejs";
import express from "express";

import { readSession } from "./middleware/session.js";
import { articles } from "./routes/articles.js";
import { discovery } from "./routes/discovery.js";

Pyroscope.init({
  appName: "magazine",
  serverAddress: process.env.PYROSCOPE_SERVER_ADDRESS,
  tags: { pod: process.env.POD },
  wall: { collectCpuTime: true },
  flushIntervalMs: 10_000,
});
Pyroscope.start();

const app = express();
app.use(express.json(), readSession);
app.use("/articles", articles);
app.use(discovery);
app.listen(Number(process.env.PORT), "127.0.0.1");
