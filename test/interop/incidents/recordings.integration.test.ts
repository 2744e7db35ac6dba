import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { ExplainPeakResponseSchema } from "@hearth/proto/hearth/v1";
import { SelectMergeStacktracesResponseSchema } from "@hearth/proto/querier/v1";

import { runInProcess } from "../../../cli/test/run-in-process.ts";
import { ask } from "../releases/replay.ts";
import { examplesIn, matches } from "../../support/documented-examples.ts";
import { goldenFlags, longPushTimeouts, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { INCIDENTS, RECORDED_MS } from "./incidents.ts";
import { readRecording } from "./recording.ts";
import { replayIncidents } from "./replay.ts";
import { trueAmountOf } from "./true-amount.ts";

const END_UNIX_MS = Date.UTC(2026, 0, 1, 12);
const TIMEOUT_MS = 180_000;

const { signal } = new AbortController();
const folder = temporaryFolder("incidents");
let server: ServerProcess;

beforeAll(async () => {
  server = await ServerProcess.start({ dir: folder.path, flags: [...goldenFlags, ...longPushTimeouts] });
  await Promise.all(
    INCIDENTS.map((incident) =>
      replayIncidents(
        { url: server.url, tenant: incident.service },
        { endUnixMs: END_UNIX_MS, incidents: [incident] },
        signal,
      ),
    ),
  );
}, TIMEOUT_MS);

afterAll(async () => {
  await server[Symbol.asyncDispose]();
  folder.remove();
});

describe.each([...INCIDENTS])("the recording of $service", (incident) => {
  it("has the true amount that the table states", () => {
    const amount = trueAmountOf(incident, readRecording(incident.service).readings);
    expect(Number(amount.toPrecision(3))).toBe(incident.trueAmount.value);
  });

  it(
    "has the guilty function under the stated labels, at the stated time",
    async () => {
      const target = { url: server.url, tenant: incident.service };
      const startUnixMs = END_UNIX_MS - RECORDED_MS;
      const labels = Object.entries({ service_name: incident.service, ...incident.labels });
      const call = {
        method: "querier.v1.QuerierService/SelectMergeStacktraces",
        request: {
          profileTypeID: incident.profileType,
          labelSelector: `{${labels.map(([name, value]) => `${name}="${value}"`).join()}}`,
          start: startUnixMs + incident.startMs,
          end: startUnixMs + incident.endMs,
        },
        response: SelectMergeStacktracesResponseSchema,
      };
      const { flamegraph } = await ask(target, call, signal);
      expect(flamegraph?.names).toContainEqual(expect.stringContaining(incident.functions[0]!));
    },
    TIMEOUT_MS,
  );
});

// Python's SDK counts waiting for a core, so its amounts cannot match the kernel's.
it.each(INCIDENTS.filter(({ file }) => !file.endsWith(".py")))(
  "the explanation of $service has the true amount, within 20%",
  async ({ service, profileType, startMs, endMs, trueAmount: { value, unit } }) => {
    const start = END_UNIX_MS - RECORDED_MS;
    const { a, b, difference } = await ask(
      { url: server.url, tenant: service },
      {
        method: "hearth.v1.AnalysisService/ExplainPeak",
        request: {
          profileTypeId: profileType,
          labelSelector: "{}",
          start,
          end: END_UNIX_MS,
          ...(service === "wiremock" && { windowStart: start + startMs, windowEnd: start + endMs }),
        },
        response: ExplainPeakResponseSchema,
      },
      signal,
    );
    const change = difference!.b - difference!.a;
    const lengthMs = b!.endMs - b!.startMs;
    // Node.js uploads once a minute, which widens and flattens a peak, but keeps its area.
    const widening = service === "json-server" ? lengthMs / (endMs - startMs) : 1;
    const stated = {
      bytes: change,
      seconds: (change / 1e9) * (lengthMs / 1000),
      cores: (widening * (b!.level - a!.level)) / 1e9,
    };
    expect(Math.abs(stated[unit] / value - 1)).toBeLessThan(0.2);
  },
  TIMEOUT_MS,
);

it.each(["cpu-spike", "growing-memory", "slow-endpoint"])(
  "the guide %s shows the real output of its commands",
  async (guide) => {
    const examples = examplesIn(`guides/${guide}.md`);
    const service = examples[0]!.command.split(" ")[2]!;
    for (const { command, output } of examples) {
      const words = command.replaceAll("'", "").split(" ").slice(1);
      const { stdout } = await runInProcess([
        ...words,
        "--to",
        String(END_UNIX_MS),
        "--url",
        server.url,
        "--tenant",
        service,
      ]);
      expect({ stdout, matches: matches(stdout, output) }).toEqual({ stdout, matches: true });
    }
  },
  TIMEOUT_MS,
);
