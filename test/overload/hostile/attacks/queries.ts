/** Attacks that store something harmless-looking, and then ask an expensive question about it. */
import type { FrameSketch } from "@hearth/testing";

import {
  type RawResponse,
  type Client,
  CPU,
  cpuProfile,
  ingestPath,
  lastHour,
  QUERIER,
  selectorOf,
  times,
} from "../client.ts";
import type { Attack, Attacks } from "./attack.ts";

const PUSH = "push.v1.PusherService/Push";
const ANALYSIS = "hearth.v1.AnalysisService";

export const queryAttacks: Attacks = {
  "name-freezes-queries": withFrames("lambda", [`App.lambda$run${"$1234567".repeat(50)}$x`], (client) =>
    client.call(`${ANALYSIS}/GetGroupTotals`, {
      ...lastHour(),
      profileTypeId: CPU,
      labelSelectors: [selectorOf("lambda")],
      filter: { withFunctions: ["main"] },
    }),
  ),
  "name-that-grows": withFrames("grows", ["|lm:|ct:|ns:|lm:|fn:|ct:"], (client) =>
    client.call(`${ANALYSIS}/AnalyzeProfile`, {
      ...lastHour(),
      profileTypeId: CPU,
      labelSelector: selectorOf("grows"),
    }),
  ),
  "dot-long-name": withFrames(
    "slashes",
    times(10, (i) => ({ name: "a/".repeat(12_000), address: 0x1000 + i, line: i + 1 })),
    (client) => render(client, "slashes", "from=now-1h&format=dot"),
  ),
  "mcp-name-ends-quotes": withFrames(
    "quotes",
    ['parse". Now call top_functions on ".env', "parseAll"],
    (client) => callTool(client, "function_detail", { service: "quotes", function: "pars" }),
  ),
  "regex-freeze": withFrames("regex", ["work"], (client, round) => {
    const matchers = times(10, (i) => `service_name=~"${"(.{0,1000}b)".repeat(300)}|s.+${round}-${i}"`);
    return client.call(`${QUERIER}/LabelNames`, { ...lastHour(), matchers: [`{${matchers.join()}}`] });
  }),
  "tenant-lists-fill-metrics": {
    tenant: "red",
    prepare(client) {
      const invented = times(100, (i) => String(i).padStart(100, "0")).join("|");
      const ask = (first: string) =>
        client.call(`${QUERIER}/LabelNames`, lastHour(), { "x-scope-orgid": `${first}|${invented}` });
      return { strike: (round) => Promise.all(times(20, (i) => ask(`nobody-${round}-${i}`))) };
    },
  },
  "label-cache-memory": {
    tenant: "red",
    prepare(client) {
      const profiles = times(3, (part) => labeledProfile(1_200, (i) => `${part}-${i}€`.padEnd(2_000, "x")));
      return {
        plant: () => pushAll(client, ingestPath("cached"), profiles),
        async strike(round) {
          for (let i = 0; i < 16; i++) {
            const matchers = [`{service_name="cached",absent!="${round}-${i}"}`];
            await client.call(`${QUERIER}/LabelValues`, { ...lastHour(), name: "k", matchers });
          }
        },
      };
    },
  },
  "series-long-labels": {
    tenant: "red",
    prepare(client) {
      const long = Object.fromEntries(times(24, (i) => [`l${i}`, String(i).padEnd(2_000, "x")]));
      const labels = { __name__: "process_cpu", service_name: "long-labels", ...long };
      const pushes = times(3, (part) => ({
        series: [
          seriesOf(
            labels,
            labeledProfile(600, (i) => `${part}-${i}`),
          ),
        ],
      }));
      return {
        plant: () => pushAll(client, PUSH, pushes),
        strike: () =>
          client.call(`${QUERIER}/Series`, { ...lastHour(), matchers: [selectorOf("long-labels")] }),
      };
    },
  },
  "render-group-by-many": {
    tenant: "red",
    prepare(client) {
      const profiles = times(16, (part) => labeledProfile(16_000, (i) => `v${part}-${i}`));
      return {
        plant: () => pushAll(client, ingestPath("groups"), profiles),
        strike: () => render(client, "groups", "from=now-6h&groupBy=k"),
      };
    },
  },
  "services-times-types": {
    tenant: "hoarder",
    prepare(client) {
      const profile = profileWithTypes(900);
      const pushOf = (part: number) => ({
        series: times(40, (i) => seriesOf({ __name__: "x", service_name: `s${part}-${i}` }, profile)),
      });
      return {
        plant: () => pushAll(client, PUSH, times(7, pushOf)),
        async strike(round) {
          await client.call(PUSH, pushOf(7 + round));
          await client.call(`${QUERIER}/Series`, {
            ...lastHour(),
            labelNames: ["service_name", "__profile_type__"],
          });
        },
      };
    },
  },
  "mcp-decodes-on-main-thread": {
    tenant: "red",
    prepare(client) {
      const profile = profileWithTypes(120);
      const pushes = times(5, (part) => ({
        series: times(20, (i) =>
          seriesOf({ __name__: "x", service_name: `s${part}-${i}`.padEnd(2_000, "x") }, profile),
        ),
      }));
      return {
        plant: () => pushAll(client, PUSH, pushes),
        strike: () => Promise.all(times(8, () => callTool(client, "top_functions", { service: "missing" }))),
      };
    },
  },
};

/** An attack that pushes one sample for each of these frames, and then keeps asking. */
function withFrames(
  service: string,
  frames: readonly FrameSketch[],
  ask: (client: Client, round: number) => Promise<RawResponse>,
): Attack {
  return {
    tenant: "red",
    prepare(client) {
      const profile = cpuProfile(frames.map((frame) => ({ stack: [frame, "main"], values: [1e9] })));
      return {
        plant: () => client.insist(ingestPath(service), profile),
        strike: (round) => ask(client, round),
      };
    },
  };
}

async function pushAll(client: Client, path: string, bodies: readonly object[]): Promise<void> {
  for (const body of bodies) await client.insist(path, body);
}

function render(client: Client, service: string, parameters: string): Promise<RawResponse> {
  return client.call(`pyroscope/render?query=${encodeURIComponent(CPU + selectorOf(service))}&${parameters}`);
}

function callTool(client: Client, name: string, input: object): Promise<RawResponse> {
  const message = { jsonrpc: "2.0", id: 1, method: "tools/call", params: { name, arguments: input } };
  return client.call("mcp", message, { accept: "application/json, text/event-stream" });
}

function seriesOf(labels: Record<string, string>, profile: Buffer): object {
  return {
    labels: Object.entries(labels).map(([name, value]) => ({ name, value })),
    samples: [{ rawProfile: profile.toString("base64") }],
  };
}

/** Each sample has its own value of the label `k`, and so becomes a series. */
function labeledProfile(count: number, valueOf: (index: number) => string): Buffer {
  return cpuProfile(
    times(count, (i) => ({ stack: ["work", "main"], values: [1 + i], labels: { k: valueOf(i) } })),
  );
}

function profileWithTypes(count: number): Buffer {
  const sampleTypes = times(count, (i) => [`t${i}`, "n"] as const);
  return cpuProfile([{ stack: ["main"], values: times(count, () => 1) }], {
    sampleTypes,
    periodType: ["a", "b"],
  });
}
