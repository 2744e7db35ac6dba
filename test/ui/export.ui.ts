import { execSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { MINUTE_MS } from "@hearth/runtime/time-units";
import { expect } from "@jest/globals";
import type { Page } from "playwright-core";

import { readFile } from "../../libs/formats/src/local-file/read-file.ts";
import {
  accessibilityFindings,
  browserTest,
  nightlyTest,
  NOW_UNIX_MS,
  saveScreenshot,
} from "./harness/index.ts";
import { screenshotPath } from "./harness/screenshots.ts";
import { choose, press } from "./page-actions.ts";

const START_SCRIPT = join(import.meta.dirname, "../../scripts/start.mjs");

async function exported(page: Page, item: string, group?: RegExp): Promise<Buffer<ArrayBuffer>> {
  await choose(page, "Export");
  const [download] = await Promise.all([
    page.waitForEvent("download"),
    (group ? page.getByRole("group", { name: group }) : page)
      .getByRole("menuitem", { name: item })
      .first()
      .click(),
  ]);
  return readFileSync(await download.path());
}

async function totalOf(file: Buffer<ArrayBuffer>): Promise<number> {
  const { profiles } = await readFile(new Blob([file]));
  return Array.from(profiles[0]!.tree.self).reduce((a, b) => a + b);
}

/** Returns the cells of a column that comes before the scope, which may contain commas. */
function columnOf(csv: Buffer, name: string): string[] {
  const [header, ...rows] = String(csv).trim().split("\r\n");
  return rows.map((row) => row.split(",")[header!.split(",").indexOf(name)]!);
}

function sumOf(csv: Buffer, name: string): number {
  return columnOf(csv, name).reduce((sum, cell) => sum + Number(cell), 0);
}

async function copied(page: Page, item: string): Promise<string> {
  await choose(page, "Export");
  await choose(page, item);
  return await page.evaluate(() => navigator.clipboard.readText());
}

/** Checks the CSV, the files with stacks and the copied command. */
async function expectTotal(page: Page, want: number): Promise<void> {
  const get = (await copied(page, "Copy as hearth"))
    .replace("hearth", `"${process.execPath}" "${START_SCRIPT}"`)
    .replace("profile.pprof", "- --format pprof");
  const totals: Record<string, number> = {
    CSV: sumOf(await exported(page, "CSV"), "self"),
    hearth: await totalOf(Buffer.from(execSync(get, { stdio: "pipe" }))),
  };
  for (const item of ["pprof", "Collapsed stacks", "speedscope"])
    totals[item] = await totalOf(await exported(page, item));
  expect(Object.entries(totals).filter(([, total]) => !(Math.abs(total / want - 1) < 0.001))).toEqual([]);
}

const START_MS = NOW_UNIX_MS - 60 * MINUTE_MS;

/** Sends one profile for each minute from {@link START_MS} on. */
async function pushMinutes(url: string, name: string, bodies: readonly string[]): Promise<void> {
  const statuses = bodies.map(async (body, minute) => {
    const from = START_MS + minute * MINUTE_MS;
    const query = new URLSearchParams({ name, from: String(from), until: String(from + MINUTE_MS) });
    return (await fetch(`${url}/ingest?${query.toString()}`, { method: "POST", body })).status;
  });
  expect(new Set(await Promise.all(statuses))).toEqual(new Set([200]));
}

/** Returns the URL parameters for the seconds from `from` to `to` after {@link START_MS}. */
function rangeOf(from: number, to: number, side = ""): string {
  return `${side}from=${START_MS + 1000 * from}&${side}to=${START_MS + 1000 * to}`;
}

browserTest("all exports of a selection have the same total, whatever the node limit", async (ui) => {
  const page = await ui.open('service?service=checkout&q=region="eu-west-1"&nodes=20');
  const total = await totalOf(await exported(page, "pprof"));
  await expectTotal(page, total);

  const command = await copied(page, "Copy as curl");
  expect(command).toContain("eu-west-1");
  const ofWhole = Number(JSON.parse(execSync(`${command} --silent`).toString()).flamegraph.total);
  expect(await totalOf(await exported(page, "Go PGO"))).toBe(ofWhole);
  // The page cuts the profiles at both ends of the range.
  expect(total / ofWhole).toBeCloseTo(1, 2);
  expect(String(await exported(page, "DOT"))).toMatch(/^digraph.*CPU of .*eu-west-1.*MustCompile/su);
  expect(String(await exported(page, "SVG"))).toMatch(/<svg.*CPU of .*eu-west-1.* UTC.*\(\*conn\)\.serve/su);
  const png = await exported(page, "PNG");
  writeFileSync(screenshotPath("exported"), png);
  expect(png.toString("latin1", 1, 4)).toBe("PNG");
});

nightlyTest("exports have the page's mean of a heap, and its part of a profile", async (ui) => {
  const server = await ui.startServer();
  await pushMinutes(server.url, "app.inuse_space", ["main;keep 40000000", "main;keep 60000000"]);
  await pushMinutes(server.url, "app", ["main;work 6000\nmain;log 3000", "main;work 6000\nmain;log 3000"]);
  const type = "type=memory:inuse_space:bytes:space:bytes";
  const heap = await ui.open(`service?service=app&${type}&graph=profile&${rangeOf(0, 120)}`, { server });
  await expectTotal(heap, 50e6);
  expect(columnOf(await exported(heap, "CSV"), "unit")).toContain("bytes per instance");

  await expectTotal(await ui.open(`service?service=app&${rangeOf(10, 50)}`, { server }), 60e9);
  const filtered = await ui.open(`service?service=app&without=log&${rangeOf(10, 50)}`, { server });
  expect(String(await exported(filtered, "Collapsed stacks"))).toMatch(
    /^# .*stacks without log.*\(40 s\)\. Unit: nanoseconds\. 0\nmain;work 40000000000\n$/u,
  );
});

nightlyTest("the headline, the chart and the exports show idle threads when the graph does", async (ui) => {
  const server = await ui.startServer();
  await pushMinutes(server.url, "app.wall", Array(10).fill("(idle) 18000\nmain;work 6000"));
  const page = await ui.open(`service?service=app&graph=profile&${rangeOf(0, 600)}`, { server });
  const tickOfAll = page.locator(".chart-box").getByText("4", { exact: true });
  expect(await page.innerText(".chart-head")).toContain("1.00 threads");
  await expectTotal(page, 600e9);
  expect(await tickOfAll.count()).toBe(0);

  await choose(page, "Show idle frames");
  expect(await page.innerText(".context")).toContain("with idle threads");
  expect(await page.innerText(".chart-head")).toContain("4.00 threads");
  await saveScreenshot(page, "idle-threads");
  expect(await tickOfAll.count()).toBe(1);
  await expectTotal(page, 2400e9);
});

nightlyTest("a difference is exported with both of its sides, in cores", async (ui) => {
  const server = await ui.startServer();
  const minutes = Array.from({ length: 45 }, (_, minute) => `main;work ${minute < 35 ? 3600 : 10_800}`);
  await pushMinutes(server.url, "app", minutes);
  const window = `window=${START_MS / 1000 + 2100}-${START_MS / 1000 + 2700}`;
  for (const path of [
    `compare?service=app&${rangeOf(0, 2100, "a")}&${rangeOf(2100, 2700, "b")}`,
    `service?service=app&${rangeOf(0, 2700)}&${window}`,
  ]) {
    const page = await ui.open(path, { server });
    expect(String(await exported(page, "CSV"))).toMatch(
      /\nwork,\w+,0\.6,1\.8,0\.6,1\.8,cores,.*,1\.2,"CPU of .*","CPU of .*\(10 min\)"/u,
    );
    expect(String(await exported(page, "SVG"))).toMatch(/>A: CPU of .*>B: CPU of .*\(10 min\)/su);
    expect(await totalOf(await exported(page, "pprof", /Side B/u))).toBe(1080e9);
    await choose(page, "Export");
    await saveScreenshot(page, "difference-export");
  }
});

nightlyTest("the menu offers only what the page shows", async (ui) => {
  const server = await ui.startServer();
  await pushMinutes(server.url, "app", ["main;work 6000"]);
  const menuOf = async (path: string): Promise<string> => {
    const page = await ui.open(path, { server });
    await choose(page, "Export");
    const text = await page.innerText(".menu");
    await press(page, "Escape");
    return text;
  };
  for (const path of ["service?service=app&q=region=eu", "compare?service=app&a=region=eu"])
    expect(await menuOf(path)).toBe("This page shows no profile to export.");
  expect(await menuOf("service?service=app&fn=work")).toContain("PNG");
  expect(await menuOf("service?service=app&fn=work&tab=lines")).toMatch(/^All functions as CSV\s+pprof/u);

  const page = await ui.open(`functions?list=self&${rangeOf(0, 60)}`, { server });
  await saveScreenshot(page, "functions-export");
  expect(String(await exported(page, "CSV"))).toMatch(
    /^function,owner,self,unit.*,previous_self,change\r\nwork,\w+,1,cores,/u,
  );
});

nightlyTest("the other views export their tables and profiles", async (ui) => {
  const page = await ui.open("");
  expect(String(await exported(page, "CSV"))).toMatch(/^service,level.*\r\npayments,\d.*\r\ncheckout,\d/u);
  // Node.js has a profile type of its own for CPU time.
  expect(String(await exported(page, "Collapsed stacks", /^storefront/u))).toContain("node_modules");

  await choose(page, /2.14.0 needs/u);
  expect(String(await exported(page, "CSV"))).toMatch(
    /\nregexp.MustCompile,\w+,0,[\d.e-]+,0,[\d.]+,cores,\d/u,
  );
  const sideA = await exported(page, "Collapsed stacks");
  expect(String(sideA)).not.toContain("MustCompile");
  await choose(page, "Export");
  expect(await accessibilityFindings(page)).toEqual([]);
  await saveScreenshot(page, "compare-export");

  await choose(page, "Open a file");
  await page
    .locator("input[type=file]")
    .setInputFiles({ name: "a.folded", mimeType: "text/plain", buffer: sideA });
  expect(await totalOf(await exported(page, "pprof"))).toBe(await totalOf(sideA));
});
