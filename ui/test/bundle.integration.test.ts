import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { brotliDecompressSync } from "node:zlib";

import { afterAll, expect, it } from "@jest/globals";

import { BundleLoader, packageBundle } from "../src/bundle/bundle-loader.ts";

const dir = mkdtempSync(join(tmpdir(), "hearth-bundle-"));
afterAll(() => rmSync(dir, { recursive: true }));

it("a packaged bundle loads without sources, and stays within the size budgets", async () => {
  await packageBundle(join(dir, "image", "dist"));
  const { files, manifest } = await new BundleLoader(join(dir, "image")).latest();
  const gzippedBytes = (name: string): number => files.get(`${name}.gz`)!.length;

  for (const [view, scripts] of Object.entries(manifest.viewScripts)) {
    const firstLoad = [manifest.script, ...scripts];
    expect(firstLoad.reduce((sum, name) => sum + gzippedBytes(name), 0)).toBeLessThanOrEqual(60_000);
    expect(firstLoad.length).toBeLessThanOrEqual(10);
    // Only the start page is part of the main script.
    expect([view, scripts.length > 0]).toEqual([view, view !== "services"]);
    // A script that the page does not list would be missing from the sum, and cost a round trip.
    const code = firstLoad.map((name) => Buffer.from(files.get(name)!).toString()).join("\n");
    const imported = [...code.matchAll(/(?:from|import)"\.\/([^"]+)"/gu)].map(([, name]) => name);
    expect(firstLoad).toEqual(expect.arrayContaining(imported));
  }
  expect(gzippedBytes(manifest.style)).toBeLessThanOrEqual(10_000);
  expect(files.get(manifest.font)?.length).toBeLessThanOrEqual(50_000);
  expect([...files.keys()].filter((name) => !/-[A-Z\d]{8}\./u.test(name))).toEqual([]);
  expect(brotliDecompressSync(files.get(`${manifest.style}.br`)!).equals(files.get(manifest.style)!)).toBe(
    true,
  );
});

/** Creates the smallest checkout that builds, apart from its `src/main.tsx`. */
function writeCheckout(name: string): string {
  for (const file of ["local-profile/worker.ts", "operator/operator.tsx", "styles/mark.svg"]) {
    mkdirSync(dirname(join(dir, name, "src", file)), { recursive: true });
    writeFileSync(join(dir, name, "src", file), "");
  }
  return join(dir, name);
}

function save(path: string, code: string, timeSeconds: number): void {
  writeFileSync(path, code);
  utimesSync(path, timeSeconds, timeSeconds);
}

it("a checkout is rebuilt only after an edit, and recovers from a syntax error", async () => {
  const checkout = writeCheckout("edited");
  const edit = (code: string, timeSeconds: number): void =>
    save(join(checkout, "src", "main.tsx"), code, timeSeconds);
  const loader = new BundleLoader(checkout);

  edit("alert(1)", 1);
  const first = await loader.latest();
  expect(await loader.latest()).toBe(first);
  edit("alert(", 2);
  await expect(loader.latest()).rejects.toThrow("main.tsx:1");
  edit("alert(2)", 3);
  expect((await loader.latest()).manifest.script).not.toEqual(first.manifest.script);
});

it("a file that is saved during a build gets into the next build", async () => {
  const checkout = writeCheckout("racing");
  const main = join(checkout, "src", "main.tsx");
  // The build reads the worker first. It then waits for us, because the main script is a pipe.
  execFileSync("mkfifo", [main]);
  const loader = new BundleLoader(checkout);
  const building = loader.latest();
  const pipe = await open(main, "w");
  save(join(checkout, "src", "local-profile", "worker.ts"), "alert(1)", 1);
  rmSync(main);
  save(main, "", 1);
  await pipe.close();
  await building;

  const { files } = await loader.latest();
  const [, worker] = [...files].find(([name]) => /^worker-\w+\.js$/u.test(name))!;
  expect(Buffer.from(worker).toString()).toContain("alert(1)");
});
