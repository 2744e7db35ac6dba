import type { Finding } from "@hearth/findings";
import { blindSpotOf } from "@hearth/findings/blind-spot";
import { isCodeChange, isUndecided, evaluationOf } from "@hearth/findings/verdicts";
import { commonTypeId } from "@hearth/labels/known-types";

import { causeTable, commitsNote, explanationBlocks } from "./comparison.ts";
import {
  fetchFleet,
  isCurrentRegression,
  pendingNote,
  sourcesNote,
  typeOf,
  type FleetQuery,
  type TypedEvent,
} from "./fleet.ts";
import { describeBuild } from "./function-detail.ts";
import { reportPeak } from "./peak.ts";
import { describePeriod } from "./period.ts";
import {
  location,
  message,
  paragraph,
  sentence,
  text,
  value,
  type Block,
  type Paragraph,
  type Report,
} from "./report.ts";
import { rangeFields, type Server } from "./server.ts";
import { nameOf, ServerSource, withMatchers, type Selection } from "./sources/server-source.ts";
import { nameTypes } from "./sources/type-names.ts";
import { describeCoincidence, describeEvent, describeOtherTypes } from "./text/event-sentences.ts";
import { MAX_EVENTS, periodsOf, sidesOfEvent, toneOfEvent, unmentionedRelease } from "./text/events.ts";
import { formatFilters, isIdFilter, parseFilters, splitSelector } from "./text/filters.ts";
import { formatEstimate } from "./text/numbers.ts";
import { typeParam } from "./text/profile-types.ts";
import type { TimeRange } from "./text/time-range.ts";
import { formatTime } from "./text/times.ts";
import { describeAcceptance, shortVersion, toneOf } from "./text/verdicts.ts";
import { callTable, analyzeForLists, withPositions } from "./top.ts";

/** The number of call pairs (own function and callee) that are shown if nothing got slower. */
const TOP_CALLS = 5;

/**
 * Describes the changes of all services, regressions first.
 *
 * @throws {NoDataError} if there are no profiles.
 */
export async function reportChanges(
  server: Server,
  query: FleetQuery & { readonly limit: number },
): Promise<Report> {
  const { range, limit } = query;
  const fleet = await fetchFleet(server, query);
  const all = fleet.services.flatMap(({ serviceName, events }) =>
    events.map((event) => ({ serviceName, ...event })),
  );
  const events = all.slice(0, limit);
  const blocks = events.flatMap((event) => {
    const { headline = "", text: rest, ...block } = eventParagraph(event, range);
    const cause = isCodeChange(event.finding) ? event.finding?.causes[0] : event.finding?.explanation?.line;
    const where = cause && location(cause) ? text` See ${location(cause)}.` : "";
    const named = text`${value(event.serviceName)}: ${headline}`;
    return [{ ...block, headline: named, text: [rest, where] }, ...acceptanceNote(event)];
  });
  const more =
    all.length > limit ? [paragraph(`${all.length - limit} more changes are not shown.`, "quiet")] : [];
  return {
    blocks: [
      paragraph(`${all.length > 0 ? "Changes" : "Nothing changed"} from ${describePeriod(range)}`),
      ...blocks,
      ...more,
      ...blindSpotNotes(fleet.services.map(({ profileTypeId = "" }) => profileTypeId)),
      ...sourcesNote(fleet),
      ...pendingNote(fleet),
    ],
    link: server.link("services", { from: range.fromMs, to: range.toMs }),
    data: { ...range, events, eventCount: all.length, pendingChecks: fleet.pendingChecks },
  };
}

/**
 * Explains why a service is slow: with the release, function and line that are responsible, or with
 * the cause of an anomaly, or else with the code that uses the most.
 *
 * @throws {NoDataError} if there are no profiles.
 */
export async function explainService(server: Server, selection: Selection): Promise<Report> {
  const { range } = selection;
  const source = await ServerSource.open(server, selection);
  const { service: serviceName, filters } = splitSelector(source.selector);
  if (serviceName === "")
    return await reportChanges(server, { ...selection, selector: source.selector, limit: 4 * MAX_EVENTS });
  const type = selection.type ?? (source.type.isCpu ? undefined : source.type.id);
  const fleet = await fetchFleet(server, { range, type, serviceName, selector: `{${withoutIds(filters)}}` });
  const { events, releases } = fleet.services[0]!;
  const blocks: Block[] = [paragraph(source.caption)];
  for (const event of events.slice(0, MAX_EVENTS))
    blocks.push(
      eventParagraph(event, range),
      ...acceptanceNote(event),
      ...(await causesOf(source, event)),
      ...explanationBlocks(event.finding?.explanation),
    );
  // The less urgent ones get no tables.
  blocks.push(...events.slice(MAX_EVENTS).map((event) => eventParagraph(event, range)));
  const release = unmentionedRelease(releases, events, range);
  if (release?.finding) {
    const headline = text`${value(shortVersion(release.version))} arrived at ${formatTime(release.timeMs, range.toMs)}.`;
    blocks.push({ ...paragraph(sentence(evaluationOf(release.finding)), toneOf(release.finding)), headline });
    blocks.push(...acceptanceNote(release));
    if (isUndecided(release.finding)) blocks.push(...explanationBlocks(release.finding.explanation));
  }
  if (release?.finding?.verdict !== "unclear") blocks.push(...blindSpotNotes([source.type.id]));
  blocks.push(...pendingNote(fleet));
  const data = {
    ...source.jsonFields,
    serviceName,
    events,
    releases,
    pendingChecks: fleet.pendingChecks,
  };
  const regression = events.find(isCurrentRegression);
  if (regression) {
    const sides = sidesOfEvent(regression, range);
    const params = { service: serviceName, type: typeParam(regression.profileTypeId), ...sides };
    const isOfThisType = regression.profileTypeId === commonTypeId(source.type.id);
    const suggestedFunction = isOfThisType ? regression.finding?.causes[0]?.functionName : undefined;
    // The newest version may have other lines than the one that regressed.
    const suggestedSource = withMatchers(nameOf(serviceName), String(sides["b"] ?? ""));
    return { blocks, link: server.link("compare", params), suggestedFunction, suggestedSource, data };
  }
  const anomaly = events.find(({ isAnomaly, finding }) => isAnomaly && !finding?.acceptance);
  if (anomaly && !source.levelsAreTotals) {
    const name = withMatchers(selection.name, anomaly.matchers?.join() ?? "");
    const own = await ServerSource.open(server, { name, range, type: anomaly.profileTypeId });
    const peak = await reportPeak(own, { ...periodsOf(anomaly, range), limit: TOP_CALLS });
    // The peak's caption would only repeat the anomaly.
    const suggestedType = own.type.id === source.type.id ? undefined : nameTypes([own.type.id]).join();
    return {
      ...peak,
      suggestedType,
      blocks: [...blocks, ...peak.blocks.slice(1)],
      data: { ...data, peak: peak.data },
    };
  }
  const { analysis, notes } = await analyzeForLists(source, { limit: TOP_CALLS });
  const { total, callCount } = analysis;
  const calls = await withPositions(source, analysis.calls.slice(0, TOP_CALLS));
  blocks.push(
    paragraph(
      `No ${events.some(({ finding }) => finding?.acceptance) ? "other" : "current"} regression was found. This code uses the most:`,
    ),
    callTable(source, { calls, total, callCount }),
    ...notes,
  );
  return {
    blocks,
    link: source.link(),
    suggestedFunction: calls[0]?.caller || calls[0]?.callee,
    data: { ...data, calls },
  };
}

/**
 * Drops the matchers on span, trace and profile IDs. These have no history, so we look for changes
 * in their whole series.
 */
function withoutIds(matchers: string): string {
  const { filters, error } = parseFilters(matchers);
  return error ? matchers : formatFilters(filters.filter((filter) => !isIdFilter(filter)));
}

function eventParagraph(event: TypedEvent, { toMs }: TimeRange): Paragraph {
  const { headline, detail, time } = describeEvent(event, typeOf(event), toMs);
  return {
    type: "paragraph",
    headline: sentence(headline.endsWith(".") ? headline : `${headline}.`),
    text: sentence(
      [`${time}.`, detail, describeCoincidence(event), describeOtherTypes(event)].filter(Boolean).join(" "),
    ),
    tone: toneOfEvent(event),
  };
}

/** Warns about heap profile types that miss some memory, and so cannot rule out a leak. */
function blindSpotNotes(profileTypeIds: readonly string[]): Block[] {
  const reasons = new Set(profileTypeIds.flatMap((id) => blindSpotOf(id) ?? []));
  return Array.from(reasons, (reason) => paragraph(`Cannot tell whether memory leaks. ${reason}`));
}

function acceptanceNote({ finding }: { readonly finding?: Finding }): Block[] {
  return finding?.acceptance ? [paragraph(message(describeAcceptance(finding)), "quiet")] : [];
}

async function causesOf(source: ServerSource, event: TypedEvent): Promise<Block[]> {
  const { finding, profileTypeId } = event;
  if (!finding?.b || !isCurrentRegression(event) || finding.causes.length === 0) return [];
  const { labelSelector, start: fromMs, end: toMs } = finding.b;
  const { functionName } = finding.causes[0]!;
  const request = { profileTypeId, labelSelector, ...rangeFields({ fromMs, toMs }), functionName };
  const [version] = (await source.server.analysis("getLineCosts", request)).versions;
  const build = version && describeBuild(version);
  return [
    causeTable(finding),
    finding.verdict === "leak" || profileTypeId !== commonTypeId(source.type.id)
      ? paragraph(
          `The ${finding.verdict === "leak" ? "leak" : "change"} is in the profiles of the type ${nameTypes([profileTypeId]).join()}.`,
          "quiet",
        )
      : loadNote(event, finding),
    ...(build ? [build] : []),
    ...commitsNote(finding),
  ];
}

/**
 * Says how the total and the load have changed. The load is left out if both versions ran together,
 * because it then only reflects how many instances each had.
 */
function loadNote(
  { totalChange, before, finding, place }: TypedEvent,
  { loadChange, isSideBySide }: Finding,
): Block {
  // Without profiles from before the release, the change in total is unknown.
  if (isSideBySide && before.level === 0) return paragraph("The versions ran side by side.", "quiet");
  const subject = place ? "That place" : finding?.workload ? "That workload" : "The service";
  const rest = isSideBySide
    ? ". The versions ran side by side"
    : `, and its load by ${formatEstimate(loadChange)}`;
  return paragraph(`${subject}’s total changed by ${formatEstimate(totalChange)}${rest}.`, "quiet");
}
