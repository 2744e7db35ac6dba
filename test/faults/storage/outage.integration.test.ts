import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { S3TestServer, type S3Fault } from "@hearth/testing";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { Tenant, TYPE } from "../../integration/deletion/deletion-client.ts";
import { goldenFlags, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { waitUntil } from "../../support/wait-until.ts";

const TIMEOUT_MS = 120_000;
const FAULTS: readonly S3Fault[] = ["access-denied", "reset", "hang"];

describe("a process that depends on the bucket through other processes", () => {
  const resources = new AsyncDisposableStack();
  let s3: S3TestServer;
  let edge: ServerProcess;
  let acme: Tenant;

  beforeAll(async () => {
    const { path: dir } = resources.adopt(temporaryFolder("outage"), (folder) => folder.remove());
    s3 = resources.use(await S3TestServer.start());
    const start = async (...flags: string[]) =>
      resources.adopt(
        await ServerProcess.start({ dir, flags: [...goldenFlags, ...s3.flags, ...flags] }),
        (server) => server.kill("SIGKILL"),
      );
    const { rpcAddress } = await start(
      "-target=segment-writer,metastore,query-backend",
      "-storage.max-retries=1",
    );
    const addresses = ["segment-writer", "metastore", "query-backend"].map(
      (component) => `-${component}.address=${rpcAddress}`,
    );
    edge = await start("-target=distributor,query-frontend", ...addresses);
    acme = new Tenant(edge.url, "acme");
    const isStored = () =>
      acme.push("shop", "a", Date.now()).then(
        () => true,
        () => false,
      );
    await waitUntil(isStored, { timeoutMs: TIMEOUT_MS, what: () => "a profile is stored" });
  }, TIMEOUT_MS);

  afterAll(() => resources.disposeAsync());

  it.each(FAULTS)(
    "names the bucket to clients, in /ready and in its log: %s",
    async (fault) => {
      s3.plan = () => fault;
      const query = { start: 1, end: Date.now(), profileTypeID: TYPE, labelSelector: "{}" };
      const blame = /503: \{"code":"unavailable","message":"object storage failed/u;
      await expect(acme.push("shop", "a", Date.now())).rejects.toThrow(blame);
      // A query waits half a minute for a bucket that hangs; `stall-detector.test.ts` covers that.
      const read = () => acme.call("querier.v1.QuerierService/SelectMergeStacktraces", query);
      await expect(fault === "hang" ? acme.push("shop", "b", Date.now()) : read()).rejects.toThrow(blame);
      const isBlamed = async () =>
        (await (await fetch(`${edge.url}/ready`)).text()).startsWith("object storage not ready: ") &&
        /failed with 503.*problem="object storage failed/u.test(edge.logs);
      await waitUntil(isBlamed, { timeoutMs: 30_000, what: () => `the bucket is blamed\n${edge.logs}` });
    },
    TIMEOUT_MS,
  );
});

it("no message sends its reader to Hearth's log, except for errors that are always logged", () => {
  const root = join(import.meta.dirname, "..", "..", "..");
  const pointer = /^(?!\s*(?:\/?\*|\/\/)).*\b(?:check|see|look)\b[^"`\n]*(?<!kernel) logs?\b.*$/gimu;
  const lines = globSync(["{libs,services,services/addons}/*/src/**/*.ts", "ui/src/**/*.{ts,tsx}"], {
    cwd: root,
  })
    .filter((path) => !/\.test\.|^libs\/proto\//u.test(path))
    .flatMap((path) => readFileSync(join(root, path), "utf8").match(pointer) ?? []);
  expect(lines.map((line) => line.trim())).toEqual([
    `internal_error: "look for the cause in the server's log",`,
  ]);
});
