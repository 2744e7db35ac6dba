import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fixtureFile, FIXTURES } from "@hearth/elf/testing";
import type { ChangeReport } from "@hearth/findings";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { Tenant, TYPE } from "../deletion/deletion-client.ts";
import { runHearth } from "../../faults/rebuild/rebuild-command.ts";
import { LIST_BINARIES, nativeFrames, pushNative, uploadDebugInfo } from "../../support/native-binaries.ts";
import { goldenFlags, longPushTimeouts, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { waitUntil } from "../../support/wait-until.ts";
import { pushHistory, USUAL } from "./push-history.ts";

const TIMEOUT_MS = 120_000;
const START_MS = (Math.floor(Date.now() / MINUTE_MS) - 60) * MINUTE_MS;
const RANGE = { start: START_MS, end: START_MS + 60 * MINUTE_MS };
const { buildId } = FIXTURES["c-gcc-fixed"]!;

describe("a release whose native code is slower", () => {
  const folder = temporaryFolder("native-findings");
  let server: ServerProcess;
  let tenant: Tenant;

  beforeAll(async () => {
    const flags = [
      ...goldenFlags,
      ...longPushTimeouts,
      "-query-frontend.change-check-interval=0",
      "-query-frontend.check-time=2m",
    ];
    server = await ServerProcess.start({ dir: folder.path, flags });
    tenant = new Tenant(server.url, "acme");
    await pushHistory(tenant, {
      service: "shop",
      startMs: START_MS,
      toMinute: 60,
      buildId,
      at: (minute) => {
        const [version, cost] = minute < 30 ? ["1", 1000] : ["2", 4000];
        return { version, costs: { ...USUAL, "0x401050": cost, "0x401051;log": 500 } };
      },
    });
  }, TIMEOUT_MS);

  afterAll(async () => {
    await server[Symbol.asyncDispose]();
    folder.remove();
  }, TIMEOUT_MS);

  const summary = async (): Promise<string> => {
    await tenant.call("hearth.v1.AnalysisService/RefreshFindings", {});
    const { services } = (await tenant.call("hearth.v1.AnalysisService/ListChanges", RANGE)) as ChangeReport;
    return services[0]?.releases[0]?.finding?.summary ?? "";
  };
  const waitForSummary = async (pattern: RegExp): Promise<void> => {
    let last = "";
    await waitUntil(async () => pattern.test((last = await summary())), {
      timeoutMs: TIMEOUT_MS / 4,
      what: () => `${pattern}, got: ${last}`,
    });
  };
  const binaries = (request: object) =>
    tenant.call(LIST_BINARIES, { serviceName: "shop", ...RANGE, ...request });

  it(
    "is blamed on the binary, on the function once its file is there, and on the binary after a deletion",
    async () => {
      const shares = { selfShare: expect.closeTo(2.5 / 13), totalShare: expect.closeTo(3 / 13) };
      expect(await summary()).toContain("shop!0x…");
      expect(await binaries({ profileTypeId: TYPE })).toEqual({
        binaries: [{ buildId, fileName: "shop", debugInfo: "DEBUG_INFO_STATE_MISSING", ...shares }],
        totalCount: 1,
      });

      writeFileSync(join(folder.path, "shop.debug"), fixtureFile("c-gcc-fixed"));
      const asNpmStart = { npm_package_name: "hearth", INIT_CWD: folder.path };
      const upload = ["debuginfo", "upload", "--url", server.url, "--tenant", "acme", "shop.debug"];
      expect(await runHearth(upload, asNpmStart)).toMatchObject({ exitCode: 0, stderr: "" });
      await waitForSummary(/checkout|price_of|scramble/u);
      expect(await binaries({})).toEqual({});
      expect(await binaries({ profileTypeId: TYPE, includeNamed: true })).toMatchObject({
        binaries: [{ buildId, isNamed: true, index: "INDEX_STATE_FULL", ...shares }],
      });
      const metrics = await (await fetch(`${server.url}/metrics`)).text();
      expect(metrics).toMatch(/^pyroscope_debug_symbol_resolution_duration_seconds_count [1-9]/mu);
      expect(metrics).toMatch(/^pyroscope_symbolizer_cache_operations_total\{.*"miss"\} [1-9]/mu);

      await tenant.call("debuginfo.v1alpha1.DebuginfoService/DeleteDebuginfo", { gnuBuildId: buildId });
      await waitForSummary(/shop!0x…/u);
    },
    TIMEOUT_MS,
  );

  it(
    "gets no names from the files of a deleted tenant",
    async () => {
      const client = { url: server.url, tenant: "leaving" };
      await uploadDebugInfo(client, buildId, fixtureFile("c-gcc-fixed"));
      await pushNative(client, { filename: "shop", buildId, timeMs: START_MS, address: 0x401050 });
      await waitUntil(async () => (await nativeFrames(client, START_MS)).includes("checkout"), {
        timeoutMs: TIMEOUT_MS / 4,
        what: () => "the frames have names",
      });
      await new Tenant(server.url, client.tenant).delete({ reason: "the customer has left" }, "DeleteTenant");
      const timeMs = Date.now() + 1;
      await pushNative(client, { filename: "shop", buildId, timeMs, address: 0x401050 });
      expect(await nativeFrames(client, timeMs)).toEqual(["main", "shop!0x401050"]);
    },
    TIMEOUT_MS,
  );
});
