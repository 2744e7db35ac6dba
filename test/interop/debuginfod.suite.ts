/** Names frames with the files of a real debuginfod. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { fixtureFile, FIXTURES } from "@hearth/elf/testing";
import { freePorts } from "@hearth/testing";

import { nativeFrames, pushNative } from "../support/native-binaries.ts";
import { ServerProcess } from "../support/server-process.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { waitUntil } from "../support/wait-until.ts";

const TIMEOUT_MS = 120_000;
const SERVED = ["c-gcc-fixed", "c-lld-debug-file", "cpp-dwz"];

describe("a real debuginfod", () => {
  const folder = temporaryFolder("debuginfod");
  const opened = new AsyncDisposableStack();
  let hearth: ServerProcess;

  beforeAll(async () => {
    const files = join(folder.path, "files");
    mkdirSync(files);
    for (const name of [...SERVED, "cpp-dwz.supplement"]) writeFileSync(join(files, name), fixtureFile(name));
    const [port] = await freePorts(1);
    const server = spawn("debuginfod", ["-F", files, "-p", String(port), "-d", ":memory:"], {
      stdio: "ignore",
    });
    opened.defer(() => void server.kill("SIGKILL"));
    await once(server, "spawn");
    const url = `http://127.0.0.1:${port}`;
    // Hearth would remember a miss, so the scan has to be finished first.
    const ids = [...SERVED.map((name) => FIXTURES[name]!.buildId), FIXTURES["cpp-dwz"]!.supplementId];
    const isServed = (id: string | undefined): Promise<boolean> =>
      fetch(`${url}/buildid/${id}/debuginfo`).then(
        async (response) => (await response.arrayBuffer()) && response.ok,
        () => false,
      );
    await waitUntil(async () => (await Promise.all(ids.map(isServed))).every(Boolean), {
      timeoutMs: TIMEOUT_MS,
      what: () => "debuginfod's scan",
    });
    const flags = ["-auth.multitenancy-enabled", `-symbolizer.debuginfod-url=${url}`];
    hearth = opened.use(await ServerProcess.start({ dir: join(folder.path, "data"), flags }));
  }, 2 * TIMEOUT_MS);

  afterAll(async () => {
    await opened.disposeAsync();
    folder.remove();
  }, TIMEOUT_MS);

  it.each(SERVED)(
    "supplies the inlined calls of %s",
    async (fixture) => {
      const { buildId, addresses } = FIXTURES[fixture]!;
      const { address, frames } = addresses.find((each) => each.frames.length > 1 && each.frames.length < 5)!;
      const client = { url: hearth.url, tenant: fixture };
      const timeMs = Date.now();
      const want = ["main", ...frames.map(({ name }) => name).reverse()];
      let got: string[] = [];
      // Like an agent, we keep pushing. Only a later profile leads to the supplementary file.
      const hasAllFrames = async (): Promise<boolean> => {
        await pushNative(client, { filename: "shop", buildId, timeMs, address });
        got = await nativeFrames(client, timeMs);
        return got.length === want.length;
      };
      await waitUntil(hasAllFrames, {
        timeoutMs: TIMEOUT_MS / 2,
        what: () => `${want.join(";")}, got ${got.join(";")}`,
      });
      // Unlike Hearth's names, the expected ones have parameters and template arguments.
      expect(want).toEqual(got.map((name) => expect.stringContaining(name.split("::").at(-1)!)));
    },
    TIMEOUT_MS,
  );
});
