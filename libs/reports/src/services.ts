import { longestActiveMs } from "@hearth/findings/ranking";
import { isCodeChange } from "@hearth/findings/verdicts";

import {
  fetchFleet,
  isCurrentRegression,
  type Fleet,
  pendingNote,
  sourcesNote,
  typeOf,
  type FleetQuery,
  type TypedEvent,
} from "./fleet.ts";
import { describePeriod } from "./period.ts";
import { paragraph, sentence, table, text, value, type Report, type Row, type Text } from "./report.ts";
import type { Server } from "./server.ts";
import { NoDataError, quote, suggest } from "./sources/errors.ts";
import { nameTypes } from "./sources/type-names.ts";
import { describeAnomaly, describeEvent, describeOtherTypes } from "./text/event-sentences.ts";
import { MAX_EVENTS, toneOfEvent } from "./text/events.ts";
import { formatChange, plural } from "./text/numbers.ts";
import { typeNoun, typeParam } from "./text/profile-types.ts";
import { describeActivity, formatDuration } from "./text/times.ts";
import { shortVersion, verdictLabel } from "./text/verdicts.ts";

export interface ServicesOptions extends FleetQuery {
  /** Lists only the services whose names contain this text, ignoring case. */
  readonly search?: string | undefined;
  readonly limit: number;
  readonly showsTypes: boolean;
}

/**
 * Lists services with their usage level (value per second, or a gauge's mean per instance) and
 * their most important change.
 *
 * @throws {NoDataError} if there are none.
 */
export async function reportServices(
  server: Server,
  options: ServicesOptions,
): Promise<Report & { readonly regressed: string | undefined }> {
  const { range, search = "", limit } = options;
  const fleet = await fetchFleet(server, options);
  const found = fleet.services.filter(({ serviceName }) =>
    serviceName.toLowerCase().includes(search.toLowerCase()),
  );
  if (found.length === 0) {
    const names = fleet.services.map(({ serviceName }) => serviceName);
    throw new NoDataError(`no service contains ${quote(search)}${suggest(search, names)}`);
  }
  const services = found.slice(0, limit);
  const measured = fleet.services.find(({ level }) => level !== undefined);
  const spanMs = longestActiveMs(fleet.services.map(({ activeMs = 0 }) => ({ activeMs })));
  const rows = services.map((service): Row => {
    const {
      level,
      activeMs = 0,
      countedAs,
      periodChange,
      events: [event],
    } = service;
    const activity = describeActivity(activeMs, spanMs);
    return {
      cells: [
        value(service.serviceName),
        level === undefined ? "–" : `${typeOf(service).formatLevel(level)} ${activity}`.trim(),
        periodChange === undefined ? "" : formatChange(periodChange),
        event ? summarize(event, range.toMs) : countedAs ? text`counted as ${value(countedAs)}` : "",
        options.showsTypes || level === undefined ? nameTypes(service.profileTypeIds).join(" ") : "",
      ],
      ...(event && toneOfEvent(event) === "more" && { tone: "more" }),
    };
  });
  const trend = `>vs ${formatDuration(range.toMs - range.fromMs)} ago`;
  const titles = ["Service", `>${measured ? typeOf(measured).name : "CPU"}`, trend, "What happened", "Types"];
  const type = options.type && measured ? typeParam(typeOf(measured).id) : "";
  return {
    blocks: [
      paragraph(`${plural(found.length, "service")}, ${describePeriod(range)}`),
      table("service", titles, rows, found.length),
      ...services.flatMap((service) => anomalyNotes(service, range.toMs)),
      ...sourcesNote(fleet),
      ...pendingNote(fleet),
    ],
    link: server.link("services", { find: search, type, from: range.fromMs, to: range.toMs }),
    regressed: found.find(({ events }) => events.some(isCurrentRegression))?.serviceName,
    data: { ...range, services, serviceCount: found.length, pendingChecks: fleet.pendingChecks },
  };
}

/** Describes an event in a few words, such as "slower, +28% since 2.14.0". */
function summarize(event: TypedEvent, nowMs: number): Text {
  const { finding, release, isOver, totalChange } = event;
  const when = timeOf(event, nowMs);
  if (event.isAnomaly && !release) {
    const size = totalChange > 0 ? `${Number((1 + totalChange).toPrecision(2))}×` : "new";
    const verdict = isCodeChange(finding) && event.type !== "leak" ? `, ${verdictLabel(finding)}` : "";
    return `${size} ${typeNoun(typeOf(event))} ${when}${finding?.verdict === "leak" ? ", memory leak" : verdict}`;
  }
  if (!isCodeChange(finding)) return `${formatChange(totalChange)} ${when}, ${verdictLabel(finding)}`;
  const cause = release?.label && !isOver ? text`since ${value(shortVersion(release.version))}` : when;
  return text`${event.type === "leak" && !finding?.acceptance ? "memory " : ""}${verdictLabel(finding)} ${cause}`;
}

/** A row has no room for the levels and places of anomalies, so they follow the table. */
function anomalyNotes({ serviceName, events }: Fleet["services"][number], nowMs: number): Report["blocks"] {
  const anomalies = events.filter(({ isAnomaly }) => isAnomaly);
  const notes = anomalies.slice(0, MAX_EVENTS).map((event) => {
    const { time } = describeEvent(event, typeOf(event), nowMs);
    return {
      ...paragraph(`${time}. ${describeOtherTypes(event)}`.trim(), toneOfEvent(event)),
      headline: text`${value(serviceName)}: ${sentence(describeAnomaly(event, typeOf(event)))}`,
    };
  });
  const hidden = plural(anomalies.length - notes.length, "more anomaly", "more anomalies");
  const more = paragraph(text`The changes of ${value(serviceName)} list ${hidden}.`, "quiet");
  return anomalies.length > notes.length ? [...notes, more] : notes;
}

function timeOf(event: TypedEvent, nowMs: number): string {
  return describeEvent(event, typeOf(event), nowMs).time.replace(/^./u, (first) => first.toLowerCase());
}
