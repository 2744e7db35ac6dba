import { crc32 } from "node:zlib";

import type { Change, Service } from "./service.ts";
import { DJANGO } from "./services/django.ts";
import { EXPRESS } from "./services/express.ts";
import { GIN } from "./services/gin.ts";
import { SPRING } from "./services/spring.ts";

export const SERVICES: readonly Service[] = [SPRING, DJANGO, EXPRESS, GIN];

export const SETS = ["tuning", "evaluation"] as const;
export type SetName = (typeof SETS)[number];

/** In a shift of the traffic mix, one endpoint gets this many times its usual requests. */
const MIX_FACTOR = 4;
/** The load of the first unchanged runs. Their pairs have an equal load, or a doubled one. */
const LOAD_FACTORS = [1, 1, 2];

export interface Run {
  readonly name: string;
  readonly kind: "unchanged" | "regression" | "mix" | "leak";
  readonly seed: number;
  /** How many lines are added to the top of each source file, so that line numbers move. */
  readonly addedLines: number;
  readonly change?: Change;
  /** The factor by which each endpoint's traffic is multiplied, if it isn't 1. */
  readonly trafficFactors?: Readonly<Record<string, number>>;
  /** If set, the mean rate of requests is exactly this multiple of the service's usual one. */
  readonly loadFactor?: number | undefined;
}

export function hasDoubleLoad({ loadFactor }: Run): boolean {
  return loadFactor === 2;
}

/** Lists the runs of one service, in the order in which they are recorded. */
export function planRuns(service: Service, set: SetName): Run[] {
  const isTuning = set === "tuning";
  // Tuning uses two styles of regression per service, and all four styles across the services.
  const regressions = service.regressions
    .filter((_, index) => !isTuning || index % 2 === SERVICES.indexOf(service) % 2)
    .map((change) => ({ name: change.name, kind: "regression" as const, change }));
  const unchanged = Array.from({ length: isTuning ? 3 : 5 }, (_, index) => ({
    name: `unchanged-${index + 1}`,
    kind: "unchanged" as const,
    loadFactor: LOAD_FACTORS[index],
  }));
  const mixes = service.endpoints.slice(isTuning ? -1 : -2).map(({ name }) => ({
    name: `mix-${name}`,
    kind: "mix" as const,
    trafficFactors: { [name]: MIX_FACTOR },
  }));
  const leaks = service.leak
    ? [{ name: service.leak.name, kind: "leak" as const, change: service.leak }]
    : [];
  // The kinds alternate, so that a slow phase of the machine does not fall on one kind only.
  const alternating = unchanged.flatMap((run, index) => [run, ...regressions.slice(index, index + 1)]);
  return [...alternating, ...mixes, ...leaks].map((run, index) => ({
    ...run,
    seed: crc32(`${set}/${service.name}/${run.name}`),
    addedLines: index,
  }));
}
