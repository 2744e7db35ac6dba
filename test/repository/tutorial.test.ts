/** Checks that the tutorial's program runs as printed, also after each of the tutorial's edits. */
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { runInNewContext } from "node:vm";

import { expect, it } from "@jest/globals";

import { REPOSITORY_ROOT } from "../support/repository-files.ts";

const read = (path: string): string => readFileSync(join(REPOSITORY_ROOT, path), "utf8");
const page = read("docs/getting-started/tutorial.md");

it("the tutorial's edits change the program, and every version serves a request", () => {
  const [program, ...edits] = blocksOf("js");
  const versions = [
    program!,
    ...edits.map((edit) => program!.replace(/^function formatPrice[^]*?^\}/mu, edit)),
  ];

  expect(new Set(versions).size).toBe(3);
  const [plain, slow, fixed] = versions.map(serveRequest);
  expect(slow).not.toBe(plain);
  expect(fixed).toBe(slow);
});

it("the tutorial installs the version of the SDK that the clients suite tests", () => {
  const { dependencies } = JSON.parse(read("examples/node/package.json"));
  expect(page).toContain(`npm install @pyroscope/nodejs@${dependencies["@pyroscope/nodejs"]}\n`);
});

function blocksOf(language: string): string[] {
  return Array.from(
    page.matchAll(new RegExp(`^\`\`\`${language}\n([^]*?)^\`\`\``, "gmu")),
    ([, code]) => code!,
  );
}

/** Runs the program without the SDK, and returns the response to its first request. */
function serveRequest(program: string): unknown {
  return runInNewContext(`Math.random = () => 0.5;\n${program.replaceAll(/^import .*/gmu, "")}`, {
    createHash,
    Pyroscope: { init() {}, start() {} },
    process: { argv: [] },
    setInterval: (handle: () => string) => handle(),
  });
}
