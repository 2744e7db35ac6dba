/** Names frames with the files of a real debuginfod. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { fixtureFile, FIXTURES } from "@hearth/symbolizer/testing";
import { freePorts } from "@hearth/testing";

import { nativeFrames, pushNative } from "./support/native-binaries.ts";
import { ServerProcess } from "./support/server-process.ts";
import { temporaryFolder } from "./support/temporary-folder.ts";
import { waitUntil } from "./support/wait-until.ts";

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
      const { address, frames } = addresses.toSorted((a, b) => b.frames.length - a.frames.length)[0]!;
      const client = { url: hearth.url, tenant: fixture };
      const timeMs = Date.now();
      await pushNative(client, { filename: "shop", buildId, timeMs, address });
      const want = ["main", ...frames.map(({ name }) => name).reverse()];
      let got: string[] = [];
      await waitUntil(async () => (got = await nativeFrames(client, timeMs)).length === want.length, {
        timeoutMs: TIMEOUT_MS / 2,
        what: () => `${want.join(";")}, got ${got.join(";")}`,
      });
      expect(want.length).toBeGreaterThan(2);
      expect(got).toEqual(want.map((name) => expect.stringContaining(name)));
    },
    TIMEOUT_MS,
  );
});
