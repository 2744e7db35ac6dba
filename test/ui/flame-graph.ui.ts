import { expect } from "@jest/globals";
import type { Locator, Page } from "playwright-core";

import {
  accessibilityFindings,
  browserTest,
  eventually,
  nightlyTest,
  NOW_UNIX_MS,
  saveScreenshot,
  settle,
} from "./harness/index.ts";
import { choose, paramOf, press } from "./page-actions.ts";

const STACKS = "main.run;main.walk;main.walk;os.Read 300\nmain.run;main.walk 100\nmain.run;sort.Sort 600";
const graph = (page: Page): Locator => page.getByRole("application", { name: "Flame graph" });
const spoken = (page: Page): Promise<string | null> => graph(page).locator("[aria-live]").textContent();

async function push(url: string, body: string, name = "app"): Promise<void> {
  const response = await fetch(`${url}/ingest?name=${name}&from=${NOW_UNIX_MS / 1000 - 60}`, {
    method: "POST",
    body,
  });
  expect(response.status).toBe(200);
}

browserTest("all keys work, Back undoes one zoom, and the focus survives new data", async (ui) => {
  const server = await ui.startServer();
  await push(server.url, STACKS);
  const page = await ui.open("service?service=app", { server });
  await graph(page).focus();
  for (const [key, frame] of [
    ["ArrowDown", "main.run"],
    ["ArrowDown", "sort.Sort"],
    ["ArrowLeft", "main.walk"],
    ["ArrowRight", "sort.Sort"],
    ["ArrowUp", "main.run"],
  ] as const) {
    await press(page, key);
    expect(await spoken(page)).toContain(frame);
  }
  await press(page, "Enter", "ArrowDown", "Enter", "c");
  expect(await page.evaluate(() => navigator.clipboard.readText())).toBe("sort.Sort");

  await push(server.url, "main.init;sort.Sort 1000");
  await page.reload();
  await settle(page);
  expect(await spoken(page)).toMatch(/^sort.Sort, 6.00.s, 30.0%/u);
  await page.goBack();
  await settle(page);
  expect(await spoken(page)).toMatch(/^main.run/u);

  await graph(page).focus();
  await press(page, "Escape");
  expect(paramOf(page, "focus")).toBeNull();
  await press(page, "ArrowDown", "ArrowDown", "s");
  expect(await page.locator(".graph-pane").innerText()).toMatch(/sort.Sort.*80.0%, 2 callers/su);
  await press(page, "r", "t");
  expect([paramOf(page, "fn"), paramOf(page, "panes")]).toEqual([null, "graph"]);
});

nightlyTest("a search counts each stack once, and a team can say which code is theirs", async (ui) => {
  const server = await ui.startServer();
  await push(server.url, STACKS);
  const page = await ui.open("service?service=app&nodes=2", { server });
  await press(page, "/", "w", "a", "l", "k");
  expect(await page.locator(".tools output").innerText()).toBe("40.0%");
  await press(page, "x");
  expect(await page.locator(".tools output").innerText()).toBe("No matches");

  await choose(page, /Your code 10.0%/u);
  expect(await accessibilityFindings(page)).toEqual([]);
  await page.getByRole("dialog").getByRole("textbox").fill("main.\nsort.");
  await choose(page, "Save for everyone");
  const colleague = await ui.open("service?service=app", { server });
  expect(await colleague.locator(".owners").innerText()).toMatch(/Your code\s+70.0%/u);
});

browserTest("the graph marks the same frames for a regular expression as for their name", async (ui) => {
  const server = await ui.startServer();
  await push(server.url, STACKS);
  const page = await ui.open("service?service=app", { server });
  const pictureOf = async (search: string): Promise<string> => {
    await page.getByLabel("Find a function").fill(search);
    await settle(page);
    return await page.locator(".flame canvas").evaluate((canvas: HTMLCanvasElement) => canvas.toDataURL());
  };
  const [none, named] = [await pictureOf("nothing"), await pictureOf("os.Read")];
  expect([named === none, named === (await pictureOf("^OS.r.*d$|nothing"))]).toEqual([false, true]);
  expect(await page.locator(".tools output").innerText()).toBe("30.0%");

  ui.allowErrors(/400/u);
  expect((await pictureOf(".{999}".repeat(20))) === none).toBe(true);
  expect(await page.getByRole("alert").innerText()).toContain("too complex");
});

browserTest("a truncated graph loads the frames below its focus", async (ui) => {
  const page = await ui.open("service?service=checkout&nodes=12");
  expect(await page.getAttribute(".owners > button", "title")).toContain("Left out");
  await saveScreenshot(page, "flame-truncated");
  await page.goto(`${page.url()}&focus=~shop/checkout/internal/promo.(*Rule).Matches`);
  await settle(page);
  await graph(page).focus();
  await press(page, "ArrowDown");
  expect(await spoken(page)).toMatch(/^regexp.MustCompile/u);
});

for (const view of ["service?", 'compare?a=pod="a"&b=pod="b"&']) {
  nightlyTest(`a zoom and a click on what was left out both load its frames: ${view}`, async (ui) => {
    const server = await ui.startServer();
    const stacks = "main.big;main.x 500\nmain.big;main.y 400\nmain.small;main.u 60\nmain.small;main.v 40";
    for (const pod of ["a", "b"]) await push(server.url, stacks, `app{pod=${pod}}`);
    for (const keys of [["Enter"], ["ArrowDown", "Enter"]]) {
      const page = await ui.open(`${view}service=app&nodes=4`, { server });
      await graph(page).focus();
      await press(page, "ArrowDown", "ArrowRight", "ArrowDown");
      expect(await spoken(page)).toMatch(/^other/u);
      await press(page, "ArrowUp", ...keys);
      expect(paramOf(page, "focus")).toContain("main.small");
      await press(page, "ArrowDown");
      expect(await spoken(page)).toMatch(/^main\.u/u);
      await press(page, "ArrowRight");
      expect(await spoken(page)).toMatch(/^main\.v/u);
    }
  });
}

nightlyTest("a window changes the graph and the list", async (ui) => {
  const endSeconds = NOW_UNIX_MS / 1000 - 9000;
  const page = await ui.open("service?service=checkout");
  const whole = await spoken(page);
  expect(await page.locator(".functions").innerText()).toContain("MustCompile");
  await page.goto(`service?service=checkout&window=${endSeconds - 1200}-${endSeconds}&graph=profile`);
  await settle(page);
  expect(await spoken(page)).not.toBe(whole);
  expect(await page.locator(".functions").innerText()).not.toContain("MustCompile");
});

browserTest("the pointer shows details, zooms, and opens a menu", async (ui) => {
  const server = await ui.startServer();
  await push(server.url, STACKS);
  const page = await ui.open("service?service=app", { server });
  const position = { x: 100, y: 50 };
  await graph(page).hover({ position });
  expect(await page.locator(".frame-details").innerText()).toMatch(/main.walk.*Your code.*Total/su);
  await graph(page).click({ position });
  expect(paramOf(page, "focus")).toContain("main.walk");
  await graph(page).click({ position, button: "right" });
  await choose(page, /Callers and callees/u);
  expect(paramOf(page, "fn")).toContain("main.walk");
  expect(await accessibilityFindings(page)).toEqual([]);
  await saveScreenshot(page, "flame-callers");
});

nightlyTest("a long press opens the menu on a phone", async (ui) => {
  const page = await ui.open("service?service=checkout", { size: "phone" });
  const { y } = (await graph(page).boundingBox())!;
  await graph(page).dispatchEvent("pointerdown", { pointerType: "touch", clientX: 100, clientY: y + 39 });
  await eventually(async () => expect(await page.getByRole("menu").innerText()).toContain("(*conn).serve"));
});

nightlyTest("a zoomed graph offers the way back, and the function's callers", async (ui) => {
  const page = await ui.open("service?service=checkout&focus=~regexp.MustCompile");
  await saveScreenshot(page, "flame-zoomed");
  await choose(page, "Callers and callees");
  expect([paramOf(page, "fn"), paramOf(page, "focus")]).toEqual(["regexp.MustCompile", null]);
  await page.goBack();
  await choose(page, "Whole graph");
  expect([paramOf(page, "fn"), paramOf(page, "focus")]).toEqual([null, null]);
});

nightlyTest("a match is taken out of its chain, and scrolled into view", async (ui) => {
  const server = await ui.startServer();
  await push(server.url, `${Array.from({ length: 90 }, (_, i) => `main.step${i}`).join(";")} 100`);
  const page = await ui.open("service?service=app&find=step70", { server });
  await graph(page).focus();
  await press(page, "ArrowDown", "ArrowDown");
  expect(await spoken(page)).toMatch(/^main.step70,/u);

  await choose(page, "Unfold chains");
  const { x, y, height } = (await page.locator(".flame").boundingBox())!;
  await page.mouse.move(x + 100, y + height / 2 + 10);
  expect(await page.locator(".frame-details").innerText()).toContain("main.step70");
});

nightlyTest("a name that is too long for the list keeps its method", async (ui) => {
  const server = await ui.startServer();
  await push(server.url, `main.(*${"long".repeat(30)}).append 100`);
  const page = await ui.open("service?service=app&list=all", { server });
  const cell = (await page.locator(".function-name").boundingBox())!;
  const name = (await page.locator(".function-name bdi").boundingBox())!;
  expect(name.x + name.width).toBeCloseTo(cell.x + cell.width, 0);
});

nightlyTest("idle frames are set aside until the user asks or searches for them", async (ui) => {
  const server = await ui.startServer();
  await push(server.url, ":(idle):0 70\na.js:buy:1 30");
  const widest = async (page: Page): Promise<string | null> => {
    await graph(page).focus();
    await press(page, "ArrowDown");
    return spoken(page);
  };
  const page = await ui.open("service?service=app", { server });
  expect(await widest(page)).toMatch(/buy.*30.0%/u);
  expect(await page.locator(".graph-pane").innerText()).toContain("70.0% in idle frames");
  expect(await accessibilityFindings(page)).toEqual([]);
  await choose(page, "Show idle frames");
  expect(await widest(page)).toContain("(idle)");
  expect(await widest(await ui.open("service?service=app&find=idle", { server }))).toContain("(idle)");
});

nightlyTest("idle frames are set aside in the lists of Compare and of all services", async (ui) => {
  const server = await ui.startServer();
  await push(server.url, ":(idle):0 70\na.js:buy:1 30", "app{pod=a}");
  await push(server.url, ":(idle):0 40\na.js:buy:1 60", "app{pod=b}");
  const compare = 'compare?service=app&a=pod="a"&b=pod="b"&afrom=now-5m&ato=now&bfrom=now-5m&bto=now';
  for (const [path, list] of [
    [compare, ".call-list"],
    [`${compare}&list=all`, ".functions"],
    ["functions?list=self", "main"],
  ] as const) {
    const page = await ui.open(path, { server });
    expect(await page.locator(".time-range").isVisible()).toBe(true);
    expect(await page.locator(list).innerText()).not.toContain("(idle)");
    await page.getByRole("button", { name: "Show idle frames" }).first().click();
    await page.locator(list).getByText("(idle)").first().waitFor();
  }
});
