import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { brotliDecompressSync } from "node:zlib";

import { afterAll, expect, it } from "@jest/globals";

import { BundleLoader, packageBundle } from "../src/bundle/bundle-loader.ts";

const dir = mkdtempSync(join(tmpdir(), "hearth-bundle-"));
afterAll(() => rmSync(dir, { recursive: true }));

it("a packaged bundle loads without sources, and stays within the size budgets", async () => {
  await packageBundle(join(dir, "image", "dist"));
  const { files, manifest } = await new BundleLoader(join(dir, "image")).latest();
  const gzippedBytes = (name: string): number => files.get(`${name}.gz`)!.length;

  expect(manifest.scripts.map(gzippedBytes).reduce((a, b) => a + b)).toBeLessThanOrEqual(60_000);
  expect(gzippedBytes(manifest.style)).toBeLessThanOrEqual(10_000);
  expect(files.get(manifest.font)?.length).toBeLessThanOrEqual(50_000);
  expect([...files.keys()].filter((name) => !/-[A-Z\d]{8}\./u.test(name))).toEqual([]);
  expect(brotliDecompressSync(files.get(`${manifest.style}.br`)!).equals(files.get(manifest.style)!)).toBe(
    true,
  );
});

it("a checkout is rebuilt only after an edit, and recovers from a syntax error", async () => {
  const main = join(dir, "src", "main.tsx");
  const edit = (code: string, timeSeconds: number): void => {
    writeFileSync(main, code);
    utimesSync(main, timeSeconds, timeSeconds);
  };
  for (const [folder, file] of [
    ["local-profile", "worker.ts"],
    ["operator", "operator.tsx"],
  ] as const) {
    mkdirSync(join(dir, "src", folder), { recursive: true });
    writeFileSync(join(dir, "src", folder, file), "");
  }
  const loader = new BundleLoader(dir);

  edit("alert(1)", 1);
  const first = await loader.latest();
  expect(await loader.latest()).toBe(first);
  edit("alert(", 2);
  await expect(loader.latest()).rejects.toThrow("main.tsx:1");
  edit("alert(2)", 3);
  expect((await loader.latest()).manifest.scripts).not.toEqual(first.manifest.scripts);
});
