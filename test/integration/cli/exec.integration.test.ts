/** `hearth exec` with programs that do their work in other processes and threads. */
import { execFile, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";

import { afterAll, expect, it } from "@jest/globals";

import { runInProcess } from "../../../cli/test/run-in-process.ts";
import { cleanEnvironment } from "../../support/clean-environment.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { HEARTH } from "./transcript.ts";

const TIMEOUT_MS = 120_000;
const FAMILY = join(import.meta.dirname, "programs", "family.cjs");

const folder = temporaryFolder("exec");
afterAll(() => folder.remove());

async function record(path: string, ...command: string[]): Promise<string> {
  const env = {
    ...cleanEnvironment(),
    npm_package_name: undefined,
    PATH: `${dirname(process.execPath)}:/usr/bin:/bin`,
  };
  const args = [...HEARTH.slice(1), "exec", "-o", path, "--", ...command];
  return (await promisify(execFile)(HEARTH[0]!, args, { env })).stderr;
}

it(
  "profiles all processes and threads, however they end, with the source maps in their memory",
  async () => {
    const path = join(folder.path, "family.cpuprofile");
    await record(path, "sh", "-c", `node "${FAMILY}" parent; true`);
    const { nodes } = JSON.parse(readFileSync(path, "utf8")) as {
      nodes: { callFrame: { functionName: string; url: string; lineNumber: number } }[];
    };
    const frames = nodes.map(({ callFrame }) => callFrame);
    const names = frames.map(({ functionName }) => functionName);
    expect(names).toEqual(
      expect.arrayContaining(["exits", "killsItself", "isKilled", "isStuck", "isTerminated", "isLeftBehind"]),
    );
    expect(names).not.toContain("(idle)");
    expect(frames).toContainEqual(
      expect.objectContaining({ functionName: "compiled", url: "file:///shop/app.ts", lineNumber: 39 }),
    );
  },
  TIMEOUT_MS,
);

it(
  "warns about work in a child that lost its environment, and check cannot tell",
  async () => {
    const path = join(folder.path, "hidden.pprof");
    const numbers = /covers [\d.]+ s of the [\d.]+ s of CPU time/u;
    expect(await record(path, "node", FAMILY, "hidesWork")).toMatch(numbers);
    expect(await runInProcess(["check", path, path])).toMatchObject({
      exitCode: 4,
      stdout: expect.stringMatching(numbers),
    });
  },
  TIMEOUT_MS,
);

it.each([
  { name: "fails three times the work", sizes: [500, 1500], flags: [], status: 1 },
  { name: "passes less work, sequentially", sizes: [600, 400], flags: ["--sequential"], status: 0 },
  { name: "cannot tell if a build fails", sizes: [100, undefined], flags: [], status: 4 },
])(
  "gate $name",
  ({ sizes, flags, status }) => {
    const builds = sizes.map((size) => {
      const path = mkdtempSync(join(folder.path, "build-"));
      if (size) writeFileSync(join(path, "size"), String(size));
      return path;
    });
    const args = ["gate", ...builds, "--runs=1", ...flags, "--", process.execPath, FAMILY, "readsSize"];
    expect(
      spawnSync(HEARTH[0]!, [...HEARTH.slice(1), ...args], { env: cleanEnvironment(), encoding: "utf8" }),
    ).toMatchObject({ status });
  },
  TIMEOUT_MS,
);
