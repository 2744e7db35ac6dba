/** Runs `scripts/ensure-installed.mjs` in a clone whose `npm` finishes when the test says so. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";

import { afterEach, beforeEach, expect, it } from "@jest/globals";

import { type TemporaryFolder, temporaryFolder } from "../support/temporary-folder.ts";

const SCRIPT = join("scripts", "ensure-installed.mjs");
const NPM = `#!/bin/sh
echo install >> installs
mkdir -p node_modules
echo "npm runs" >&2
read -r code < exit-code
exit "$code"
`;

let folder: TemporaryFolder;
let root = "";
const running = new Set<number>();

beforeEach(() => {
  folder = temporaryFolder("ensure-installed");
  root = folder.path;
  cpSync(join(import.meta.dirname, "..", "..", "scripts"), join(root, "scripts"), { recursive: true });
  writeFileSync(join(root, "package-lock.json"), "first");
  writeFileSync(join(root, "npm"), NPM, { mode: 0o755 });
  execFileSync("mkfifo", [join(root, "exit-code")]);
});

afterEach(() => {
  for (const pid of running) process.kill(-pid, "SIGKILL");
  running.clear();
  folder.remove();
});

it("installs the packages once for each content of the lock file", async () => {
  await install();
  expect(await start().exitCode).toBe(0);
  expect(installs()).toBe(1);

  writeFileSync(join(root, "package-lock.json"), "second");
  await install();
  expect(installs()).toBe(2);
});

it.each([
  { has: "all packages", installed: { a: { version: "2" } }, installsAgain: false },
  { has: "an old package", installed: { a: { version: "1" } }, installsAgain: true },
  { has: "too few packages", installed: {}, installsAgain: true },
])("checks somebody's own installation that has $has", async ({ installed, installsAgain }) => {
  const packages = { "": {}, a: { version: "2" }, b: { version: "1", optional: true } };
  writeFileSync(join(root, "package-lock.json"), JSON.stringify({ packages }));
  mkdirSync(join(root, "node_modules"));
  writeFileSync(join(root, "node_modules", ".package-lock.json"), JSON.stringify({ packages: installed }));
  writeFileSync(join(root, "npm"), "#!/bin/sh\nexit 7\n");

  expect(await start().exitCode).toBe(installsAgain ? 7 : 0);
});

it("lets a second command wait for the installation of the first", async () => {
  const { first, second } = await startTwo();
  await finishNpm(0);
  expect([await first.exitCode, await second.exitCode]).toEqual([0, 0]);
  expect(installs()).toBe(1);
});

it.each(["fails", "is killed"])("lets the second command install if the first %s", async (how) => {
  const { first, second } = await startTwo();
  if (how === "fails") await finishNpm(7);
  else process.kill(-first.pid, "SIGKILL");
  expect(await first.exitCode).toBe(how === "fails" ? 7 : null);

  await second.printed(/npm runs/u);
  await finishNpm(0);
  expect(await second.exitCode).toBe(0);
  expect(installs()).toBe(2);
});

interface Command {
  readonly pid: number;
  readonly exitCode: Promise<number | null>;
  /** Waits until the error output matches, and returns it. */
  printed(pattern: RegExp): Promise<string>;
}

function start(): Command {
  const child = spawn(process.execPath, [join(root, SCRIPT)], {
    env: { PATH: root + delimiter + process.env["PATH"] },
    stdio: ["ignore", "ignore", "pipe"],
    detached: true,
  });
  const pid = child.pid!;
  running.add(pid);
  let output = "";
  child.stderr.on("data", (chunk) => (output += chunk));
  return {
    pid,
    exitCode: once(child, "exit").then(() => {
      running.delete(pid);
      return child.exitCode;
    }),
    async printed(pattern) {
      while (!pattern.test(output)) await once(child.stderr, "data");
      return output;
    },
  };
}

async function startTwo(): Promise<{ first: Command; second: Command }> {
  const first = start();
  await first.printed(/npm runs/u);
  const second = start();
  expect(await second.printed(/\n/u)).toContain(`waiting for process ${first.pid}`);
  return { first, second };
}

async function install(): Promise<void> {
  const command = start();
  await finishNpm(0);
  expect(await command.exitCode).toBe(0);
}

function finishNpm(code: number): Promise<void> {
  return writeFile(join(root, "exit-code"), `${code}\n`);
}

function installs(): number {
  return readFileSync(join(root, "installs"), "utf8").trim().split("\n").length;
}
