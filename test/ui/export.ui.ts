import { execSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect } from "@jest/globals";
import type { Page } from "playwright-core";

import { readFile } from "../../libs/formats/src/local-file/read-file.ts";
import { accessibilityFindings, browserTest, saveScreenshot } from "./harness/index.ts";
import { screenshotPath } from "./harness/screenshots.ts";
import { choose } from "./page-actions.ts";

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

browserTest("all exports of a selection have the same total, whatever the node limit", async (ui) => {
  const page = await ui.open('service?service=checkout&q=region="eu-west-1"&nodes=20');
  await choose(page, "Export");
  await choose(page, "Copy as curl");
  const command = await page.evaluate(() => navigator.clipboard.readText());
  expect(command).toContain("eu-west-1");
  const total = Number(JSON.parse(execSync(`${command} --silent`).toString()).flamegraph.total);

  await choose(page, "Export");
  await choose(page, "Copy as hearth");
  const get = (await page.evaluate(() => navigator.clipboard.readText()))
    .replace("hearth", `"${process.execPath}" "${START_SCRIPT}"`)
    .replace("profile.pprof", "- --format pprof");
  expect(await totalOf(Buffer.from(execSync(get, { stdio: "pipe" })))).toBe(total);

  for (const item of ["pprof", "Collapsed stacks", "speedscope", "Go PGO"])
    expect([item, await totalOf(await exported(page, item))]).toEqual([item, total]);
  const rows = String(await exported(page, "CSV"))
    .trim()
    .split("\r\n")
    .slice(1);
  // The table is that of the page, which cuts the profiles at both ends of the range.
  expect(rows.reduce((sum, row) => sum + Number(row.split(",").at(-3)), 0) / total).toBeCloseTo(1, 2);
  expect(String(await exported(page, "DOT"))).toMatch(/^digraph.*MustCompile/su);
  expect(String(await exported(page, "SVG"))).toMatch(/<svg.*CPU of .*eu-west-1.* UTC<.*\(\*conn\)\.serve/su);
  const png = await exported(page, "PNG");
  writeFileSync(screenshotPath("exported"), png);
  expect(png.toString("latin1", 1, 4)).toBe("PNG");
});

browserTest("the other views export their tables and profiles", async (ui) => {
  const page = await ui.open("");
  expect(String(await exported(page, "CSV"))).toMatch(/^service,level.*\r\npayments,\d.*\r\ncheckout,\d/u);
  // Node.js has a profile type of its own for CPU time.
  expect(String(await exported(page, "Collapsed stacks", /^storefront/u))).toContain("node_modules");

  await choose(page, /2.14.0 needs/u);
  expect(String(await exported(page, "CSV"))).toMatch(
    /\nregexp.MustCompile,\w+,0,\d+,0,\d+,nanoseconds,0.6/u,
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
