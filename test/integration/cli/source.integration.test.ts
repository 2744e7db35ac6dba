import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { buildPprof } from "@hearth/testing";
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { readTrackedFile } from "../../../cli/src/sources/checkout.ts";
import { runInProcess } from "../../../cli/test/run-in-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { connectAssistant } from "./mcp-clients.ts";

const SOURCE = "func Price() {\n\tcompute()\n}\n";
const SECRET = "func Price() {\n\tSECRET\n}\n";

const folder = temporaryFolder("source");
const root = join(folder.path, "checkout");
const place = { cwd: root, env: { PATH: process.env["PATH"] } };
const at = (path: string): string => join(root, path);
const git = (...args: string[]) => execFileSync("git", args, { ...place, stdio: "pipe" });

function write(path: string, content: string | Uint8Array): string {
  mkdirSync(dirname(at(path)), { recursive: true });
  writeFileSync(at(path), content);
  return at(path);
}

function profileOf(file: string, line = 2): string {
  const samples = [{ stack: [{ name: "shop.Price", file, line }], values: [1e9] }];
  return write("../cpu.pprof", buildPprof({ sampleTypes: [["cpu", "nanoseconds"]], samples }));
}

function top(profile: string, cwd = root, ...flags: string[]) {
  return runInProcess(["top", profile, "--lines", "Price", ...flags], { ...place, cwd });
}

beforeAll(() => {
  for (const path of [
    "shop/price.go",
    "a/main.go",
    "b/main.go",
    "moved/key.go",
    "pipe.go",
    "gone.go",
    "edited.go",
  ])
    write(path, SOURCE);
  for (const path of ["../outside/key.go", ".env", "keys.yaml"]) write(path, SECRET);
  write("large.go", SECRET + " ".repeat(2_000_000));
  write("binary.go", `${SECRET}\0`);
  write("\u001B[2J/escape.go", SOURCE.replace("compute", "\u001B]52;c;x\u0007\u009B2J\r\u202Ecompute"));
  symlinkSync("../outside/key.go", at("out.go"));
  symlinkSync("untracked.go", at("in.go"));
  git("init");
  git("add", ".");
  git("-c", "user.name=a", "-c", "user.email=a@example.com", "commit", "-m", "first");
  git("config", "core.fsmonitor", "touch hook-ran");

  write("untracked.go", SECRET);
  write("edited.go", `${SOURCE}// more\n`);
  for (const path of ["moved", "pipe.go", "gone.go"]) rmSync(at(path), { recursive: true });
  symlinkSync("../outside", at("moved"));
  execFileSync("mkfifo", [at("pipe.go")]);
});

afterAll(() => folder.remove());

it("prints the source from any folder of the checkout, and runs no hook", async () => {
  const { stdout } = await top(profileOf("/build/shop/price.go"), at("a"));
  expect(stdout).toContain(
    "\nshop/price.go\n       1  func Price() {\n 100%  2      compute()\n       3  }\n",
  );
  expect(existsSync(at("hook-ran"))).toBe(false);
});

it("lets the current folder decide between files of one name", async () => {
  expect((await top(profileOf("/app/main.go"), at("b"))).stdout).toContain("\nb/main.go\n");
});

it("says when the file doesn't match", async () => {
  expect((await top(profileOf("shop/price.go", 9))).stdout).toContain("doesn’t seem to match the profile");
});

it.each([
  ["edited.go", "HEAD", true],
  ["price.go", "HEAD", false],
  ["edited.go", "unknown", false],
  ["edited.go", "--batch=", false],
])("tells whether %s has changed since %s", async (localPath, gitRef, hasChanged) => {
  expect(await readTrackedFile({ localPath, gitRef, rootPath: "" }, place)).toMatchObject({ hasChanged });
});

it.each([
  ["untracked.go", "Git tracks no such"],
  [at("untracked.go"), "Git tracks no such"],
  ["../outside/key.go", "Git tracks no such"],
  [".env", "Git tracks no such"],
  ["keys.yaml", "Git tracks no such"],
  [".git/config", "Git tracks no such"],
  ["*.go", "Git tracks no such"],
  ["out.go", "symbolic link"],
  ["in.go", "symbolic link"],
  ["moved/key.go", "symbolic link"],
  ["pipe.go", "not a regular file"],
  ["large.go", "too large"],
  ["binary.go", "not a text file"],
  ["gone.go", "ENOENT"],
  ["/app/main.go", "may be a/main.go or b/main.go"],
])("prints nothing of %s", async (file, reason) => {
  const { exitCode, stdout, stderr } = await top(profileOf(file));
  expect([exitCode, stderr]).toEqual([0, expect.stringContaining(reason)]);
  expect(stdout + stderr).not.toMatch(/SECRET|func /u);
});

it("reads nothing outside a checkout", async () => {
  expect((await top(profileOf("key.go"), at("../outside"))).stdout).not.toContain("SECRET");
});

it("removes control characters from the source and its path", async () => {
  const { stdout } = await top(profileOf("escape.go"));
  expect(stdout).toContain("compute()");
  expect(stdout.replaceAll("\n", "")).not.toMatch(/[\p{Cc}\p{Bidi_Control}]/u);
});

it("keeps the source out of JSON", async () => {
  const { stdout, stderr } = await top(profileOf("shop/price.go"), root, "--json");
  expect(stdout + stderr).not.toContain("compute");
});

it("gives an assistant the path and the line, but not the source", async () => {
  // The assistant's server runs in Hearth's own checkout, which tracks this file.
  const service = profileOf("test/integration/cli/programs/go/main.go", 38);
  await using assistant = await connectAssistant("http://unused.invalid", {
    generation: "current",
    transport: "stdio",
  });
  const { text } = await assistant.call("function_detail", { service, function: "Price" });
  expect(text).toContain("test/integration/cli/programs/go/main.go:38");
  expect(text).not.toContain("Unmarshal");
}, 120_000);
