import { gzipSync } from "node:zlib";

import { expect } from "@jest/globals";
import type { Page } from "playwright-core";

import { realFile, realFileNames } from "../../libs/formats/test/real-files.ts";
import {
  accessibilityFindings,
  browserTest,
  nightlyTest,
  requestsOf,
  saveScreenshot,
  settle,
} from "./harness/index.ts";
import { choose } from "./page-actions.ts";

async function open(page: Page, name: string, buffer: Buffer): Promise<string> {
  await page
    .locator("input[type=file]")
    .setInputFiles({ name, buffer, mimeType: "application/octet-stream" });
  await page.locator(".flame-controls, .drop-zone[aria-busy=false]").waitFor();
  return page.getByRole("heading", { level: 1 }).innerText();
}

nightlyTest("every real file opens or is rejected by name, and nothing leaves the browser", async (ui) => {
  const page = await ui.open("file");
  const requestCount = requestsOf(page).length;
  const rejected: string[] = [];
  for (const name of realFileNames(/./u)) {
    const title = await open(page, name, realFile(name));
    if (title !== name) rejected.push(title.replace(" could not be read", ""));
  }
  expect(rejected).toEqual(["ap44-empty.jfr", "broken-ap44-killed.jfr", "broken-jdk17-first-second.jfr"]);
  expect(await open(page, "cpu.pb.gz", gzipSync(realFile("go-cpu-labels.pprof")))).toBe("cpu.pb.gz");
  const sent = requestsOf(page)
    .slice(requestCount)
    .map((request) => `${request.method()} ${request.url()}`);
  expect(sent.filter((line) => !/^GET .*\/worker-\w+\.js$/u.test(line))).toEqual([]);
});

browserTest("a file can be dropped on any view, and its format can be chosen", async (ui) => {
  const page = await ui.open("");
  await page.evaluate(() => {
    const dataTransfer = new DataTransfer();
    dataTransfer.items.add(new File(["main.run;os.Read\nmain.run\n"], "stacks.txt"));
    document.body.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }));
  });
  await settle(page);
  expect(await page.locator(".drop-zone").innerText()).toMatch(
    /stacks.txt could not be read\s+unknown format: the file looks like stacks without counts/u,
  );
  expect(await accessibilityFindings(page)).toEqual([]);
  await saveScreenshot(page, "file-rejected");
  await choose(page, "Read as");
  await choose(page, "Stacks without counts");
  expect(await page.getAttribute(".owners > button", "title")).toMatch(
    /Your code\s+50.0%\s+Standard library\s+50.0%\s+Your code seems to be main\./u,
  );
});

nightlyTest("functions of the same short name can be told apart", async (ui) => {
  const page = await ui.open("file?list=all");
  await open(page, "a.folded", Buffer.from("main;app::Box<int>::open 3\nmain;lib::Box<int>::open 1\n"));
  await settle(page);
  const names = await page.locator(".function-name bdi").allInnerTexts();
  expect(new Set(names).size).toBe(3);
});

nightlyTest("a function of a file has lines, for which the server is not asked", async (ui) => {
  const page = await ui.open("file?list=all");
  await open(page, "cpu.pprof", realFile("go-cpu-labels.pprof"));
  const requestCount = requestsOf(page).length;
  await page.locator(".function-rows button").first().click();
  await choose(page, "Lines");
  expect(await page.innerText(".listing")).toMatch(/%\s+\w+\.\w+:\d+/u);
  const sent = requestsOf(page).slice(requestCount);
  expect(sent.map((request) => request.url()).filter((url) => !url.includes("/ui/assets/"))).toEqual([]);
});
