import { errorToJson } from "@connectrpc/connect/protocol-connect";
import { DeadlineExceededError, rejection } from "@hearth/errors";
import { toConnectError } from "@hearth/rpc";
import { expect } from "@jest/globals";
import type { Page } from "playwright-core";

import {
  accessibilityFindings,
  browserTest,
  eventually,
  NOW_UNIX_MS,
  requestsOf,
  saveScreenshot,
  settle,
} from "./harness/index.ts";
import { choose, paramOf } from "./page-actions.ts";

const HOUR_MS = 3_600_000;
const ANALYSES = /\/(?:AnalyzeProfile|CompareProfiles)$/u;

interface Span {
  readonly start?: number;
  readonly end?: number;
}

/** Refuses analyses of more than an hour, with the error that the server would send. */
function refuseLongRanges(page: Page): Promise<unknown> {
  const stated = rejection({ reason: "query_too_slow", problem: "request timed out" });
  const error = toConnectError(new DeadlineExceededError({ ...stated, suggestedRangeMs: HOUR_MS }));
  return page.route(ANALYSES, (route) => {
    const { a = {}, b = {}, ...whole } = route.request().postDataJSON() as Span & { a?: Span; b?: Span };
    const isLong = [whole, a, b].some(({ start = 0, end = 0 }) => end - start > HOUR_MS);
    return isLong ? route.fulfill({ status: 504, json: errorToJson(error, undefined) }) : route.continue();
  });
}

browserTest("a range that is too slow is shortened with one click", async (ui) => {
  ui.allowErrors(/status of 504/u);
  const page = await ui.open("service?service=checkout&from=now-6h", { prepare: refuseLongRanges });
  expect(await accessibilityFindings(page)).toEqual([]);
  await saveScreenshot(page, "too-slow");
  await choose(page, "Shorten the range to 1 h");
  expect(paramOf(page, "from")).toBe("now-1h");
  expect(await page.locator(".functions").innerText()).toContain("MustCompile");
});

browserTest("both sides of a comparison are shortened, and keep their ends", async (ui) => {
  ui.allowErrors(/status of 504/u);
  const middleMs = NOW_UNIX_MS - 3 * HOUR_MS;
  const path = `compare?service=checkout&afrom=now-6h&ato=${middleMs}&bfrom=${middleMs}`;
  const page = await ui.open(path, { prepare: refuseLongRanges });
  await choose(page, "Shorten the range to 1 h");
  expect(["afrom", "ato", "bfrom"].map((name) => paramOf(page, name))).toEqual([
    String(middleMs - HOUR_MS),
    String(middleMs),
    "now-1h",
  ]);
  expect(await page.getByRole("application", { name: "Flame graph" }).count()).toBe(1);
});

browserTest("a long range looks for binaries without symbols in only three hours", async (ui) => {
  const endMs = NOW_UNIX_MS - 24 * HOUR_MS;
  const window = `${endMs / 1000 - 600}-${endMs / 1000}`;
  const page = await ui.open(`service?service=checkout&from=now-7d&window=${window}`);
  const requests = requestsOf(page).filter((request) => request.url().endsWith("/ListUnsymbolizedBinaries"));
  expect(requests.map((request) => request.postDataJSON() as Span)).toMatchObject([
    { start: endMs - 3 * HOUR_MS, end: endMs - 1 },
  ]);
});

browserTest("checks wait until the page has loaded", async (ui) => {
  const order: string[] = [];
  const prepare = async (page: Page): Promise<void> => {
    const stored = Promise.withResolvers<void>();
    await page.route(/\/ListChanges$/u, async (route) => {
      const { skipChecks } = route.request().postDataJSON() as { skipChecks?: boolean };
      if (!skipChecks) order.push("checks");
      const json = (await (await route.fetch()).json()) as object;
      await route.fulfill({ json: { ...json, pendingChecks: skipChecks ? 1 : 0 } });
      stored.resolve();
    });
    await page.route(/\/GetLabelTotals$/u, async (route) => {
      await stored.promise;
      await page.getByRole("timer").waitFor();
      order.push("totals");
      await route.continue();
    });
  };
  await ui.open("service?service=checkout", { prepare });
  await eventually(() => expect([...new Set(order)]).toEqual(["totals", "checks"]));
});

browserTest("a slow query shows the time that it has taken, until it ends", async (ui) => {
  const page = await ui.open("service?service=checkout");
  const timer = page.getByRole("timer");
  expect(await timer.count()).toBe(0);
  const answer = Promise.withResolvers<void>();
  await page.route(ANALYSES, (route) => answer.promise.then(() => route.continue()));
  await page.keyboard.press("[");
  await timer.getByText(/^Still loading… [1-9]\d* s$/u).waitFor();
  const first = await timer.innerText();
  await timer.filter({ hasNotText: first }).waitFor();
  expect(await accessibilityFindings(page)).toEqual([]);
  answer.resolve();
  await settle(page);
  expect(await timer.count()).toBe(0);
});
