/** Makes up the history of a fleet in which version 1.1 replaces 1.0. */
import { mean } from "@hearth/analysis/statistics";
import { type Random, seededRandom } from "@hearth/runtime";
import { MINUTE_MS } from "@hearth/runtime/time-units";

import { type Fleet, type Profile, START_MS } from "../checked-service.ts";
import type { Program } from "./programs.ts";

export const [OLD, NEW] = ["1.0", "1.1"];
export const RELEASE_MINUTE = 70;

export interface History extends Fleet {
  readonly setup: Setup;
  readonly endMinute: number;
}

type Setup = ReturnType<typeof drawSetup>;

/** A place for one pod, at one minute. Its pod is replaced whenever `generation` changes. */
interface Seat {
  readonly name: string;
  readonly version: string;
  readonly generation: number;
  /** The share of a usual pod's traffic that it gets. */
  readonly busy: number;
  readonly isCanary?: boolean;
}

function drawSetup(random: Random, programs: readonly Program[]) {
  const pick = <Item>(...items: readonly Item[]): Item => items[Math.floor(random.next() * items.length)]!;
  const { name: program, endpointCount } = pick(...programs);
  const endpoints = [...Array(endpointCount).keys()];
  const regions = Array.from({ length: pick(1, 1, 2, 3) }, () => ({
    podCount: pick(2, 3, 4, 8),
    mix: endpoints.map((): number => pick(1, 1, 0.6, 0.35)),
  }));
  // The regression must cost its 20% somewhere.
  pick(...regions).mix[0] = 1;
  return {
    program,
    regions,
    regionLabel: pick("region", "cluster", "site"),
    regionGapMinutes: pick(0, 20, 45, 70),
    canary: pick("none", "none", "equal", "quiet", "internal"),
    canaryMinutes: pick(15, 40, 70),
    style: pick("rolling", "rolling", "rolling", "blue-green"),
    rolloutMinutes: pick(1, 4, 4, 12, 40),
    /** On an old node, one endpoint costs three times as much. */
    nodes: pick("equal", "equal", "equal", "labeled", "labeled", "unlabeled"),
    oldNodeEndpoint: pick(...endpoints.slice(2)),
    /** Traffic swings between all and a fifth in this many hours, except on the steady endpoint. */
    swingHours: pick(Infinity, 3, 6, 12),
    phase: 2 * random.next(),
    steadyEndpoint: pick(-1, ...endpoints.slice(1)),
    autoscales: pick(false, true),
    restartMinutes: pick(Infinity, Infinity, 45, 150),
    rollbackMinutes: pick(Infinity, Infinity, Infinity, 25),
  };
}

export function randomHistory(seed: number, programs: readonly Program[], isRegression: boolean): History {
  const random = seededRandom(seed);
  const setup = drawSetup(random, programs);
  const program = programs.find(({ name }) => name === setup.program)!;
  const isOnOldNode = new Map<string, boolean>();
  const profilesIn = (region: number, minute: number): Profile[] => {
    const { podCount, mix } = setup.regions[region]!;
    const daily = 0.6 + 0.4 * Math.cos(Math.PI * (minute / 60 / setup.swingHours + setup.phase + region / 2));
    const traffic = mix.map((weight, endpoint) => weight * (endpoint === setup.steadyEndpoint ? 1 : daily));
    const count = setup.autoscales
      ? Math.max(2, Math.round((podCount * mean(traffic)) / mean(mix)))
      : podCount;
    return seatsAt(setup, { region, minute, count }).map(({ name, version, generation, busy, isCanary }) => {
      const pod = [region, name, version, generation].join("-");
      if (!isOnOldNode.has(pod)) isOnOldNode.set(pod, setup.nodes !== "equal" && random.next() < 0.2);
      const weights = traffic.map((weight) => (2 * weight * busy * podCount) / count);
      if (isOnOldNode.get(pod)) weights[setup.oldNodeEndpoint]! *= 3;
      if (isCanary && setup.canary === "internal") weights[0] = 0;
      const labels = {
        pod,
        version,
        pod_template_hash: `hash-of-${version}`,
        [setup.regionLabel]: `r${region}`,
        ...(setup.nodes === "labeled" && { node_type: isOnOldNode.get(pod) ? "old" : "new" }),
      };
      const build = version === OLD ? "base" : isRegression ? "slow" : "same";
      return { labels, timeMs: START_MS + minute * MINUTE_MS, ...program.minuteOf(build, weights, random) };
    });
  };
  const endMinute = doneMinute(setup) + 70;
  const minutes = Array.from({ length: endMinute }, (_, minute) =>
    setup.regions.flatMap((_region, i) => profilesIn(i, minute)),
  );
  return { setup, endMinute, tree: program.tree, profilesAt: (minute) => minutes[minute] ?? [] };
}

function startMinute({ canary, canaryMinutes, regionGapMinutes }: Setup, region: number): number {
  return RELEASE_MINUTE + (canary === "none" ? 0 : canaryMinutes) + region * regionGapMinutes;
}

function doneMinute(setup: Setup): number {
  return startMinute(setup, setup.regions.length - 1) + setup.rolloutMinutes;
}

function seatsAt(
  setup: Setup,
  { region, minute, count }: Record<"region" | "minute" | "count", number>,
): Seat[] {
  const { style, rolloutMinutes, restartMinutes, rollbackMinutes, canary } = setup;
  const age = minute - startMinute(setup, region);
  const seats = Array.from({ length: count }, (_, i): Seat[] => {
    const seat = { name: `${i}`, generation: Math.floor((minute + 17 * i) / restartMinutes), busy: 1 };
    if (minute >= doneMinute(setup) + rollbackMinutes) return [{ ...seat, name: `back${i}`, version: OLD }];
    if (style === "rolling")
      return [
        { ...seat, version: age >= (rolloutMinutes * i) / setup.regions[region]!.podCount ? NEW : OLD },
      ];
    const hasSwitched = age >= rolloutMinutes;
    return [
      ...(age < rolloutMinutes + 45 ? [{ ...seat, version: OLD, busy: hasSwitched ? 0.01 : 1 }] : []),
      ...(age >= 0 ? [{ ...seat, version: NEW, busy: hasSwitched ? 1 : 0.01 }] : []),
    ];
  }).flat();
  const hasCanary = region === 0 && minute >= RELEASE_MINUTE && age < 0;
  const busy = canary === "quiet" ? 0.08 : 1;
  return hasCanary
    ? [...seats, { name: "canary", version: NEW, generation: 0, busy, isCanary: true }]
    : seats;
}
