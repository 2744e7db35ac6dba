import type { Comparison, Finding, Release } from "@hearth/findings";
import { changedCalls } from "@hearth/wording/changed-calls";
import { sidesOfRelease } from "@hearth/wording/events";
import { splitSelector } from "@hearth/wording/filters";
import { formatEstimate } from "@hearth/wording/numbers";
import { typeParam } from "@hearth/wording/profile-types";
import { statementOf, toneOf } from "@hearth/wording/verdicts";

import { reportFileComparison } from "./file-comparison.ts";
import { fetchFleet } from "./fleet.ts";
import { describePeriod } from "./period.ts";
import {
  callPair,
  location,
  paragraph,
  sentence,
  table,
  text,
  value,
  type Block,
  type Report,
} from "./report.ts";
import { times, type Server } from "./server.ts";
import { NoDataError, QuestionError, quote, quoteIfOdd, suggest } from "./sources/no-data.ts";
import { ServerSource, withMatchers, type Selection } from "./sources/server-source.ts";
import type { Sides, Source } from "./sources/source.ts";

const MAX_COMPARED_ROWS = 200;

/**
 * Compares two sources.
 *
 * @throws {QuestionError} if the sides measure different things.
 */
export function reportComparison({ a, b }: Sides<Source>, limit: number): Promise<Report> {
  if (a instanceof ServerSource && b instanceof ServerSource) return reportServerComparison({ a, b }, limit);
  // The comparison of files would take the error of an estimate for a change.
  for (const side of [a, b]) if (side instanceof ServerSource) side.server.api.isExact = true;
  return reportFileComparison({ a, b }, limit);
}

/** Lets the server compare two selections, which takes the load out of the comparison. */
export async function reportServerComparison(
  { a, b }: Sides<ServerSource>,
  limit: number,
): Promise<Report & { readonly comparison: Comparison }> {
  const comparison = await compareOnServer({ a, b });
  const { finding, totalChange, loadChange, sameWorkChange, calls, callCount } = comparison;
  if (!finding) throw new NoDataError("one side has no stacks");
  const { headline, detail } = statementOf(finding);
  const changes = { totalChange, loadChange, sameWorkChange };
  return {
    blocks: [
      paragraph(text`A: ${a.caption}`),
      paragraph(text`B: ${b.caption}`),
      { ...paragraph(sentence(detail), toneOf(finding)), headline: sentence(headline) },
      ...commitsNote(finding),
      ...(a.type.isGauge ? [] : [paragraph(describeTotals(comparison))]),
      ...sameWorkRows(comparison, limit),
    ],
    link: compareLink({ a, b }),
    comparison,
    data: { a: a.facts, b: b.facts, ...changes, finding, calls: calls.slice(0, limit), callCount },
  };
}

/** Points to the commits between the two sides, if their labels reveal them. */
export function commitsNote({ commitsUrl }: Finding): Block[] {
  return commitsUrl ? [paragraph(text`See the commits: ${value(commitsUrl)}`)] : [];
}

/**
 * Returns the selections with which the server compared a release to its predecessor.
 *
 * @param version - the release, or the start of its name. By default, it is the latest one.
 * @throws {NoDataError} if the release did not arrive in the range, or in the period before.
 */
export async function sidesOfVersion(
  server: Server,
  selection: Selection,
  version?: string,
): Promise<Sides<Selection>> {
  const { range } = selection;
  const { selector, type } = await ServerSource.open(server, selection);
  const { service: serviceName, filters } = splitSelector(selector);
  if (serviceName === "") throw new QuestionError("releases belong to a service, so name one");
  const { releases } = (await fetchFleet(server, { range, type: type.id, serviceName })).services[0]!;
  const release = findRelease(releases, version);
  if (!release) {
    const hint =
      suggest(
        version ?? "",
        releases.map((each) => each.version),
      ) || "; start the time range earlier";
    const what = version === undefined ? "no release" : `no release ${quote(version)}`;
    throw new NoDataError(`${what} of ${quote(serviceName)} arrived from ${describePeriod(range)}${hint}`);
  }
  const params = sidesOfRelease(release, range);
  const sideOf = (key: "a" | "b"): Selection => ({
    name: withMatchers(withMatchers(serviceName, String(params[key])), filters),
    type: type.id,
    range: {
      fromMs: Number(params[`${key}from`] || range.fromMs),
      toMs: Number(params[`${key}to`] || range.toMs),
    },
  });
  return { a: sideOf("a"), b: sideOf("b") };
}

/**
 * Returns the latest release with the given version, or with the only version that starts so.
 *
 * @throws {QuestionError} if several versions start so.
 */
export function findRelease(releases: readonly Release[], version: string | undefined): Release | undefined {
  const exact = releases.findLast((each) => version === undefined || each.version === version);
  if (exact || version === undefined) return exact;
  const matches = releases.filter((each) => each.version.startsWith(version));
  const versions = new Set(matches.map((each) => quote(each.version)));
  if (versions.size > 1)
    throw new QuestionError(`several releases start with ${quote(version)}: ${[...versions].join(", ")}`);
  return matches.at(-1);
}

function describeTotals({ finding, totalChange, loadChange, sameWorkChange }: Comparison): string {
  if (finding?.isSideBySide)
    return "A and B ran side by side, so their totals also reflect how many instances each had.";
  const parts = `, load ${formatEstimate(loadChange)}, for the same work ${formatEstimate(sameWorkChange)}`;
  return `In total ${formatEstimate(totalChange)}${finding?.verdict === "unclear" ? "" : parts}.`;
}

async function compareOnServer({ a, b }: Sides<ServerSource>): Promise<Comparison> {
  if (a.type.id !== b.type.id)
    throw new QuestionError(
      `the sides have different profile types: a=${quoteIfOdd(a.type.id)} b=${quoteIfOdd(b.type.id)}`,
    );
  return await a.server.analysis("compareProfiles", {
    profileTypeId: a.type.id,
    a: { labelSelector: a.selector, ...times(a.range) },
    b: { labelSelector: b.selector, ...times(b.range) },
    options: { omitGraph: true, maxRows: MAX_COMPARED_ROWS },
  });
}

/** The UI compares only within a service. */
function compareLink({ a, b }: Sides<ServerSource>): string | undefined {
  const [older, newer] = [splitSelector(a.selector), splitSelector(b.selector)];
  if (older.service === "" || older.service !== newer.service) return b.link();
  return a.server.link("compare", {
    service: older.service,
    type: typeParam(a.type.id),
    a: older.filters,
    b: newer.filters,
    afrom: a.range.fromMs,
    ato: a.range.toMs,
    bfrom: b.range.fromMs,
    bto: b.range.toMs,
  });
}

function sameWorkRows(comparison: Comparison, limit: number): Block[] {
  const calls = changedCalls(comparison);
  const causes = comparison.finding?.causes ?? [];
  const rows = calls.slice(0, limit).map((call, index) => ({
    cells: [
      formatEstimate(call.change),
      callPair(call),
      causes[index] ? location(causes[index]) : call.isSignificant ? call.note : "may be noise",
    ],
    tone: call.isSignificant ? (call.change > 0 ? ("more" as const) : ("less" as const)) : ("quiet" as const),
  }));
  return rows.length > 0
    ? [table("call", [">Change", "Function → what it calls", "Note"], rows, calls.length)]
    : [];
}
