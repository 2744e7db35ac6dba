import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, it } from "@jest/globals";
import { ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const folder = temporaryFolder("ingest-thread");
afterAll(() => folder.remove());

/** Returns a script that breaks all worker threads, or else one file that they load. */
function breaking(file: string): string {
  return `
    const fail = () => { throw new Error("broken on purpose"); };
    if (!require("node:worker_threads").isMainThread) {
      if ("${file}" === "") fail();
      const resolve = (name, context, next) => (name.includes("${file}") ? fail() : next(name, context));
      require("node:module").registerHooks({ resolve });
    }`;
}

it.each([
  { name: "no thread can start", file: "" },
  { name: "the code that prepares pushes cannot be loaded", file: "prepare-worker" },
  { name: "the code that builds segments cannot be loaded", file: "build-worker" },
])(
  "exits with the reason instead of becoming ready if $name",
  async ({ file }) => {
    const script = join(folder.path, "break.cjs");
    writeFileSync(script, breaking(file));
    const env = { NODE_OPTIONS: `--require ${JSON.stringify(script)}` };
    await using server = await ServerProcess.launch({ dir: folder.path, env });
    await expect(server.waitUntilReady()).rejects.toThrow(
      /exit 1\n.*hearth: cannot start the ingest thread: Error: broken on purpose/s,
    );
  },
  180_000,
);
