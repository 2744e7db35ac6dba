import { execFile } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { afterEach, beforeEach, expect, it } from "@jest/globals";

const SCRIPT = new URL("../../scripts/clone-bundle.mjs", import.meta.url).href;
const SOURCE = "libs/one/src/deep/source.ts";

/** Stands in for the bundler. It copies the only source file, and counts its runs. */
const BUNDLER = `
  import { appendFileSync, cpSync } from "node:fs";
  appendFileSync("builds", "x");
  cpSync("${SOURCE}", process.argv.at(-1) + "/dispatch.js");`;

let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "hearth-clone-"));
  write("deploy/image/bundle.mjs", BUNDLER);
  write(SOURCE, "first");
  write("services/addons/.DS_Store", "");
});
afterEach(() => rmSync(root, { recursive: true }));

it("gives processes that start at once the same complete bundle, and builds no more later", async () => {
  const folders = await Promise.all([start(), start()]);
  write("builds", "");
  write("libs/one/src/source.test.ts", "tests are not part of the bundle");
  expect(folders).toEqual([await start(), await start()]);
  expect([read(join(folders[0], "dispatch.js")), read(join(root, "builds"))]).toEqual(["first", ""]);
});

it("builds again after a change, and keeps an old bundle only while a process uses it", async () => {
  const first = await start();
  writeFileSync(`${first}.${process.pid}`, "");
  write(SOURCE, "second");
  const second = await start();
  expect(read(join(second, "dispatch.js"))).toBe("second");
  write(SOURCE, "the third");
  await start();
  expect([existsSync(first), existsSync(second)]).toEqual([true, false]);
});

it("offers no outdated bundle when the build fails", async () => {
  await start();
  rmSync(join(root, SOURCE));
  expect(await start()).toBe("undefined");
});

/** Returns the bundle that a new process would run. */
async function start(): Promise<string> {
  const code = `import("${SCRIPT}").then((script) => console.log(script.currentBundle(process.cwd())))`;
  return (await promisify(execFile)(process.execPath, ["--eval", code], { cwd: root })).stdout.trim();
}

function write(path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}

function read(path: string): string {
  return readFileSync(path, "utf8");
}
