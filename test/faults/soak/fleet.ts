/**
 * A fleet in small. Each service replays real recordings in two regions with different traffic. Its
 * release goes to a quiet canary first, and then to one region after the other.
 */
import { seededRandom, systemClock } from "@hearth/runtime";
import type { FrameSketch } from "@hearth/testing";

import { loadPrograms, type Program } from "../../../libs/findings/test/rollouts/programs.ts";
import { cpuProfile, times } from "../../overload/hostile/client.ts";
import type { Caller } from "./caller.ts";
import type { Day } from "./day.ts";

/** The releases of the other services are harmless. */
export const SLOW_SERVICE = "relay";
export const LAST_STAGE_HOUR = 13;

const INTERVAL_MS = 15_000;
const CANARY_HOUR = 9;
const REGIONS = [
  { region: "eu", releaseHour: 11, quietEndpoint: 1 },
  { region: "us", releaseHour: LAST_STAGE_HOUR, quietEndpoint: 2 },
] as const;

interface Pod {
  readonly name: string;
  readonly region: string;
  readonly quietEndpoint: number;
  readonly isNew: boolean;
  /** The share of a usual pod's traffic that it gets. */
  readonly busy: number;
}

/** Pushes until the day ends, and returns the number of profiles. */
export async function pushFleet(caller: Caller, day: Day): Promise<number> {
  const programs = loadPrograms();
  const random = seededRandom(1);
  const push = (program: Program, { name, region, quietEndpoint, isNew, busy }: Pod): Promise<string> => {
    const newBuild = program.name === SLOW_SERVICE ? "slow" : "same";
    const weights = times(program.endpointCount, (endpoint) =>
      endpoint === quietEndpoint ? busy / 3 : busy,
    );
    const { nodes, values } = program.minuteOf(isNew ? newBuild : "base", weights, random);
    const profile = cpuProfile(
      nodes.map((node, i) => ({ stack: stackOf(program, node), values: [values[i]!] })),
      { timeNanos: BigInt(Math.floor(systemClock.nowMs())) * 1_000_000n, durationNanos: INTERVAL_MS * 1e6 },
    );
    const version = isNew ? "1.1" : "1.0";
    const all = {
      __name__: "process_cpu",
      service_name: program.name,
      version,
      region,
      pod: `${region}-${version}-${name}`,
    };
    const labels = Object.entries(all).map(([label, value]) => ({ name: label, value }));
    return caller.call("push.v1.PusherService/Push", {
      series: [{ labels, samples: [{ rawProfile: profile.toString("base64"), ID: all.pod }] }],
    });
  };
  let count = 0;
  await day.every(INTERVAL_MS, async () => {
    const pods = podsAt((systemClock.nowMs() - day.startMs) / day.hourMs);
    await Promise.all(programs.flatMap((program) => pods.map((pod) => push(program, pod))));
    count += programs.length * pods.length;
  });
  return count;
}

function podsAt(hour: number): Pod[] {
  const pods = REGIONS.flatMap((region) =>
    ["a", "b"].map((name) => ({ ...region, name, isNew: hour >= region.releaseHour, busy: 1 })),
  );
  const hasCanary = hour >= CANARY_HOUR && hour < REGIONS[0].releaseHour;
  return hasCanary ? [...pods, { ...REGIONS[0], name: "canary", isNew: true, busy: 0.1 }] : pods;
}

function stackOf({ tree }: Program, leaf: number): FrameSketch[] {
  const stack: FrameSketch[] = [];
  for (let node = leaf; node !== 0; node = tree.parent[node]!)
    stack.push({
      name: tree.names[tree.name[node]!]!,
      file: tree.files[tree.name[node]!]!,
      line: tree.line[node]!,
    });
  return stack;
}
