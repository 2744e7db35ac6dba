/* Counts how often the start page lists a generated incident, and how often it raises a false alarm. */
import { MINUTE_MS } from "@hearth/runtime/time-units";

import type { ChangeEvent } from "../../src/index.ts";
import { GRID, report } from "../simulated-service.ts";
import { type GeneratedFleet, generateFleet, type IncidentKind, TYPES, type TypeName } from "./fleets.ts";

export interface Outcome {
  readonly seed: number;
  readonly kind?: IncidentKind;
  /** It is empty if the start page was right. */
  readonly mistake: string;
}

/** Heaps and goroutines have no endpoints. */
export const KINDS: readonly IncidentKind[] = (Object.keys(TYPES) as TypeName[]).flatMap((type) =>
  (["one instance", "new instance", "endpoint", "all"] as const)
    .filter((place) => place !== "endpoint" || (type !== "heap" && type !== "goroutines"))
    .flatMap((place) =>
      (["step", "ramp"] as const).flatMap((shape) =>
        (["going on", "over"] as const).map((phase) => ({ type, place, shape, phase })),
      ),
    ),
);

/** An incident counts if it is listed with its type, place and phase, and both levels within 20%. */
export function tryIncident(seed: number): Outcome {
  const kind = KINDS[seed % KINDS.length]!;
  const fleet = generateFleet(seed, kind);
  const { serviceName, placeValue, startMinute, before, after, afterWithJob } = fleet.truth!;
  const events = eventsOf(fleet).filter((event) => event.serviceName === serviceName);
  const isNear = (measured: number, real: number): boolean => Math.abs(measured / real - 1) <= 0.2;
  const isListed = events.some(
    (event) =>
      event.profileTypeId === TYPES[kind.type].id &&
      event.place?.values.join() === placeValue &&
      event.isOver === (kind.phase === "over") &&
      isNear(event.before.level, before) &&
      (isNear(event.after.level, after) || isNear(event.after.level, afterWithJob)),
  );
  const wanted = `${placeValue ?? "all"} at ${Math.round(startMinute)}: ${before.toPrecision(3)} to ${after.toPrecision(3)}`;
  return {
    seed,
    kind,
    mistake: isListed ? "" : `wanted ${wanted}, got [${events.map(describe).join("; ")}]`,
  };
}

export function tryQuietFleet(seed: number): Outcome {
  const events = eventsOf(generateFleet(seed));
  return { seed, mistake: events.map((event) => `${event.serviceName} ${describe(event)}`).join("; ") };
}

function eventsOf({ instances, endpoints }: GeneratedFleet) {
  const places = { grid: GRID, instances, endpoints };
  return report(instances, { places, includePoints: false }).services.flatMap(
    ({ serviceName, profileTypeId, events }) =>
      events.map((event) => ({ ...event, serviceName, profileTypeId })),
  );
}

function describe(event: ChangeEvent & { readonly profileTypeId: string }): string {
  const { profileTypeId, type, place, timeMs, endMs, before, after } = event;
  const minutes = [timeMs, endMs].map((ms) => (ms ? Math.round(ms / MINUTE_MS) : "")).join("-");
  const levels = `${before.level.toPrecision(3)} to ${after.level.toPrecision(3)}`;
  return `${profileTypeId.split(":")[1]} ${type} ${place?.values.join() ?? "all"} at ${minutes}: ${levels}`;
}
