import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { join } from "node:path";

import { expect } from "@jest/globals";

import { cleanEnvironment } from "../support/clean-environment.ts";
import { freePorts } from "@hearth/testing";
import { browserTest, eventually } from "./harness/index.ts";

const DEMO = join(import.meta.dirname, "..", "..", "demo", "run.ts");
const READY_TIMEOUT_MS = 120_000;

browserTest("the demo shows the slow release once it is ready, and cleans up after Ctrl-C", async (ui) => {
  const [port] = await freePorts(1);
  const url = `http://127.0.0.1:${port}`;
  using demo = spawn(process.execPath, [DEMO, `--port=${port}`, "--hours=3"], { env: cleanEnvironment() });
  let output = "";
  for (const stream of [demo.stdout, demo.stderr])
    stream.setEncoding("utf8").on("data", (text: string) => (output += text));
  await eventually(() => expect(output).toContain(`Open ${url}/`), READY_TIMEOUT_MS);
  const dir = /data in (.+)/u.exec(output)?.[1] ?? "";
  expect(existsSync(dir)).toBe(true);

  // On a busy machine, the first checks of the whole shop take longer than a page may.
  await eventually(async () => {
    const request = { method: "POST", headers: { "content-type": "application/json" }, body: "{}" };
    const response = await fetch(`${url}/hearth.v1.AnalysisService/ListChanges`, request);
    expect(await response.json()).toMatchObject({ pendingChecks: 0 });
  }, READY_TIMEOUT_MS);
  const page = await ui.open("", { server: { url }, nowUnixMs: Date.now() });
  expect(await page.locator("tbody").innerText()).toMatch(/checkout.*2\.14\.0 needs/su);
  await page.goto("service?service=checkout&tab=lines&fn=shop/checkout/internal/promo.(*Rule).Matches");
  await page.getByRole("row", { name: /132.*regexp\.MustCompile\(r\.Exclude\)/u }).waitFor();
  const link = await page.getAttribute(".listing thead a", "href");
  expect(await (await fetch(link!)).text()).toContain("package promo");
  await page.close();

  demo.kill("SIGINT");
  await once(demo, "close");
  expect(demo.exitCode).toBe(0);
  expect(existsSync(dir)).toBe(false);
  await expect(fetch(url)).rejects.toThrow("fetch failed");
});

browserTest("the demo rejects a port on which another server is listening", async (ui) => {
  const { port } = new URL(ui.shopUrl);
  const result = spawnSync(process.execPath, [DEMO, `--port=${port}`], {
    encoding: "utf8",
    timeout: READY_TIMEOUT_MS,
  });
  expect(result).toMatchObject({ status: 1, stderr: expect.stringContaining(`port ${port} is in use`) });
});
