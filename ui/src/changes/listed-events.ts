import type { ChangeEvent, ServiceChanges } from "@hearth/findings";
import { isRegression } from "@hearth/findings/verdicts";
import { urgencyOf } from "@hearth/reports/text/events";

/** An anomaly, a regression or a smaller change of a service, in any of its profile types. */
export interface ListedEvent {
  readonly serviceName: string;
  readonly typeId: string;
  readonly event: ChangeEvent;
  /** The level of the event's own type and place over time. */
  readonly points: readonly number[];
}

export function listedEventsOf(changes: ServiceChanges, typeId = changes.profileTypeId): ListedEvent[] {
  const { serviceName, events, points } = changes;
  return events.map((event) => ({ serviceName, typeId, event, points: event.place?.points ?? points }));
}

export function keyOf({ typeId, event }: ListedEvent): string {
  return [typeId, event.timeMs, event.matchers].join();
}

/** Picks the events of a service to show. A smaller change is shown only if there is nothing else. */
export function mostUrgent(events: readonly ListedEvent[]): ListedEvent[] {
  return events
    .toSorted((a, b) => urgencyOf(b.event) - urgencyOf(a.event))
    .filter(({ event }, i) => i === 0 || event.isAnomaly || (!event.isOver && isRegression(event.finding)));
}
