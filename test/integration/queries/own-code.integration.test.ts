import type { ProfileAnalysis } from "@hearth/analysis";
import type { Comparison } from "@hearth/findings";
import { buildPprof } from "@hearth/testing";
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { goldenFlags, longPushTimeouts, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { Tenant, TYPE as CPU } from "../deletion/deletion-client.ts";

const TIMEOUT_MS = 120_000;
const LOCKS = "mutex:delay:nanoseconds:contentions:count";
const START_MS = Date.UTC(2026, 0, 1);
const SELECTION = { labelSelector: '{service_name="wiki"}', start: START_MS, end: START_MS + 60_000 };

const SERVER = "java/lang/Thread.run;org/eclipse/jetty/Server.handle";
const [PAGE, LOG] = ["org/wiki/Page.render", "org/rare/Log.write"];
/** By themselves, the locks make the logger look like the application. */
const STACKS = {
  [CPU]: [SERVER, `${SERVER};${PAGE}`, `${SERVER};${PAGE};java/util/Arrays.sort`],
  [LOCKS]: [`${SERVER};${LOG}`, `${SERVER};${LOG};java/io/File.sync`, `${SERVER};${PAGE}`],
};

const folder = temporaryFolder("own-code");
let server: ServerProcess;
let tenant: Tenant;

const ask = async <Body>(method: string, request: object) =>
  (await tenant.call(`hearth.v1.AnalysisService/${method}`, request)) as Body;
const ownIn = ({ functions }: { functions: readonly { name: string; owner: string }[] }) =>
  functions.filter(({ owner }) => owner === "own").map(({ name }) => name);

beforeAll(async () => {
  server = await ServerProcess.start({ dir: folder.path, flags: [...goldenFlags, ...longPushTimeouts] });
  tenant = new Tenant(server.url, "acme");
  const series = Object.entries(STACKS).map(([id, stacks]) => {
    const [name = "", type = "", unit = "", periodType = "", periodUnit = ""] = id.split(":");
    const profile = buildPprof({
      sampleTypes: [[type, unit]],
      periodType: [periodType, periodUnit],
      timeNanos: BigInt(START_MS + 1000) * 1_000_000n,
      samples: stacks.map((stack) => ({ stack: stack.split(";").reverse(), values: [1e9] })),
    });
    const labels = Object.entries({ __name__: name, service_name: "wiki" });
    return {
      labels: labels.map(([label, value]) => ({ name: label, value })),
      samples: [{ rawProfile: Buffer.from(profile).toString("base64") }],
    };
  });
  await tenant.call("push.v1.PusherService/Push", { series });
}, TIMEOUT_MS);

afterAll(async () => {
  await server[Symbol.asyncDispose]();
  folder.remove();
});

it.each([LOCKS, CPU])(
  "a profile and a comparison of %s have the own code of the service",
  async (profileTypeId) => {
    const results = await Promise.all([
      ask<ProfileAnalysis>("AnalyzeProfile", { ...SELECTION, profileTypeId }),
      ask<Comparison>("CompareProfiles", { a: SELECTION, b: SELECTION, profileTypeId }),
    ]);
    expect(results.map(ownIn)).toEqual([[PAGE], [PAGE]]);
  },
  TIMEOUT_MS,
);

it(
  "the list of all services' functions uses what a service's page has decided",
  async () => {
    await ask("AnalyzeProfile", { ...SELECTION, profileTypeId: CPU });
    const request = { ...SELECTION, labelSelector: "{}", profileTypeId: LOCKS, measure: "total" };
    expect(ownIn(await ask("ListTopFunctions", request))).toEqual([PAGE]);
  },
  TIMEOUT_MS,
);
