import type { Page, Request } from "playwright-core";

import { eventually } from "./eventually.ts";

interface Traffic {
  readonly all: Request[];
  readonly pending: Set<Request>;
}

const STREAM_TYPE = /^(?:text\/event-stream|application\/connect\+)/u;
const trafficByPage = new WeakMap<Page, Traffic>();

export function recordRequests(page: Page): void {
  const traffic: Traffic = { all: [], pending: new Set() };
  trafficByPage.set(page, traffic);
  page.on("request", (request) => {
    traffic.all.push(request);
    traffic.pending.add(request);
  });
  page.on("requestfinished", (request) => traffic.pending.delete(request));
  page.on("requestfailed", (request) => traffic.pending.delete(request));
  page.on("response", (response) => {
    // Chromium does not always report the end of requests that belong to the previous document.
    if (response.request().isNavigationRequest()) traffic.pending.clear();
    // Do not wait for requests that may never finish: streams stay open, and the page may never
    // read the body of an error response.
    if (!response.ok() || STREAM_TYPE.test(response.headers()["content-type"] ?? ""))
      traffic.pending.delete(response.request());
  });
}

/** Returns all requests that the page has sent so far. */
export function requestsOf(page: Page): Request[] {
  return [...trafficOf(page).all];
}

/** Waits until the page has received all responses and has painted them. */
export async function settle(page: Page): Promise<void> {
  const { all, pending } = trafficOf(page);
  await eventually(async () => {
    if (pending.size > 0)
      throw new Error(`still loading: ${[...pending].map((request) => request.url()).join(", ")}`);
    const requestCount = all.length;
    const isBusy = await page.evaluate(async () => {
      await document.fonts.ready;
      // Effects run one frame after rendering, and may in turn render or send a request.
      for (let frame = 0; frame < 4; frame++) await new Promise(requestAnimationFrame);
      return document.querySelector('[aria-busy="true"]') !== null;
    });
    if (isBusy) throw new Error("an element is still marked as aria-busy");
    if (all.length > requestCount) throw new Error(`the page keeps sending requests: ${all.at(-1)?.url()}`);
  });
}

function trafficOf(page: Page): Traffic {
  const traffic = trafficByPage.get(page);
  if (traffic === undefined) throw new Error("the page was not opened with ui.open()");
  return traffic;
}
