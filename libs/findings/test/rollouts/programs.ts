/** Real recordings, prepared so that each endpoint can be given more or less traffic. */
import type { LineTree } from "@hearth/analysis";
import { mean, sum } from "@hearth/analysis/statistics";
import type { Random } from "@hearth/runtime";

import { AggregateBuilder } from "../aggregate-builder.ts";
import { CPU, readPrograms } from "../recorded-builds.ts";

export type Build = "base" | "same" | "slow";

export interface Program {
  readonly name: string;
  readonly tree: LineTree;
  /** Endpoint 0 is the one that costs more in the slow build. */
  readonly endpointCount: number;
  /** For each upload of the base build, the cost outside all endpoints, and then that of each. */
  readonly endpointTotals: readonly (readonly number[])[];
  /**
   * Returns one minute of a pod. `weights` has the traffic of each endpoint, where 1 is as
   * recorded.
   */
  readonly minuteOf: (
    build: Build,
    weights: readonly number[],
    random: Random,
  ) => { nodes: number[]; values: number[] };
}

/** `same` is a separate run of equal code, if there is one. The kernel measured `cost`. */
const RECORDINGS = [
  {
    file: "more-releases",
    name: "relay",
    same: "base",
    slow: "slow",
    cost: 0.22,
    endpoints: ["CountEvents", "RenderPage", "ReadManifest", "SignArchive"],
  },
  {
    file: "upstream-releases",
    name: "gateway",
    same: "major",
    slow: "casbin",
    cost: 0.25,
    endpoints: ["api.Authorize", "api.Federate", "api.Tokens", "api.Docs", "api.Rules", "api.Config"],
  },
  {
    file: "upstream-releases",
    name: "builder",
    same: "neighbour",
    slow: "jwt",
    cost: 0.3,
    endpoints: ["introspect", "compile", "readme", "styles", "config"].map((name) => `routes.js:${name}`),
  },
];

const SAMPLE_NANOS = 1e7;
/** Scrapes and the profiler cost the same under any load. Other shared code follows the load. */
const [FIXED, SHARED] = [-2, -1];

export function loadPrograms(): Program[] {
  return RECORDINGS.map(loadProgram);
}

function loadProgram({ file, name, same, slow, cost, endpoints }: (typeof RECORDINGS)[number]): Program {
  const { frames, nodes, builds } = readPrograms(`${file}.json.gz`)[name]!;
  const builder = new AggregateBuilder();
  const stacks: { node: number; endpoint: number }[] = [];
  const stackOf = (recorded: number): (typeof stacks)[number] => {
    if (recorded < 0) return { node: 0, endpoint: SHARED };
    if (stacks[recorded]) return stacks[recorded];
    const [above, frame] = [stackOf(nodes[recorded]![0]), frames[nodes[recorded]![1]]!];
    const own = /promhttp|pyroscope/u.test(frame[0])
      ? FIXED
      : endpoints.findIndex((each) => frame[0].includes(each));
    return (stacks[recorded] = {
      node: builder.childOf(above.node, frame),
      endpoint: above.endpoint === SHARED ? own : above.endpoint,
    });
  };
  const prepare = (build: string) => {
    const [, recorded] = Object.entries(builds[build]!.uploads).find(([id]) => id.startsWith(CPU))!;
    const uploads = recorded.map((samples) => samples.map(([node, value]) => ({ ...stackOf(node), value })));
    return { uploads, level: mean(uploads.map((samples) => sum(samples.map(({ value }) => value)))) };
  };
  const prepared = { base: prepare("base"), same: prepare(same), slow: prepare(slow) };
  const minuteOf: Program["minuteOf"] = (build, weights, random) => {
    const { uploads, level } = prepared[build];
    // The builds were recorded at different rates of requests.
    const scale = ((build === "slow" ? 1 + cost : 1) * prepared.base.level) / level;
    const load = mean(weights);
    const profile = { nodes: [] as number[], values: [] as number[] };
    for (const { node, endpoint, value } of uploads[Math.floor(random.next() * uploads.length)]!) {
      const weight = scale * (endpoint === FIXED ? 1 : (weights[endpoint] ?? load));
      const count = Math.floor((weight * value) / SAMPLE_NANOS + random.next());
      if (count === 0) continue;
      profile.nodes.push(node);
      profile.values.push(count * SAMPLE_NANOS);
    }
    return profile;
  };
  const endpointTotals = prepared.base.uploads.map((samples) => {
    const totals = Array<number>(1 + endpoints.length).fill(0);
    for (const { endpoint, value } of samples) totals[Math.max(0, 1 + endpoint)]! += value;
    return totals;
  });
  return { name, endpointTotals, tree: builder.tree, endpointCount: endpoints.length, minuteOf };
}
