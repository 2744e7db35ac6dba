import type { Finding, Release } from "@hearth/findings";
import { evaluationOf } from "@hearth/findings/verdicts";

import { fetchFleet, isLastingRegression } from "./fleet.ts";
import { message, paragraph, sentence, text, value, type Report, type Text } from "./report.ts";
import type { Server } from "./server.ts";
import { NoDataError, InvalidQueryError, quote } from "./sources/errors.ts";
import type { TimeRange } from "./text/time-range.ts";
import { describeAcceptance } from "./text/verdicts.ts";

export interface ReleaseChoice {
  readonly serviceName: string;
  /**
   * May be omitted if only one version has a regression that is not accepted yet or, for an undo,
   * if only one is accepted.
   */
  readonly version: string | undefined;
}

/**
 * Accepts the higher cost of a release, which resolves its alerts, and lists its findings.
 *
 * @throws {NoDataError} if the service has no profiles, or if there is nothing to accept.
 * @throws {InvalidQueryError} if several versions could be meant.
 */
export async function acceptRelease(
  server: Server,
  { note, range, ...choice }: ReleaseChoice & { readonly note: string; readonly range: TimeRange },
): Promise<Report> {
  const { serviceName } = choice;
  const lasting = await fetchLastingRegressions(server, serviceName, range);
  const open = lasting.filter(({ finding }) => !finding?.acceptance);
  const version = choice.version ?? onlyVersion(open.map(versionOf), serviceName, "open finding");
  const { acceptance } = await server.analysis("acceptRelease", { serviceName, version, note });
  const covered = lasting.filter((each) => versionOf(each) === version);
  const summaries = new Set(covered.flatMap(({ finding }) => (finding ? evaluationOf(finding) : [])));
  // The release may be yet to come, but the version may also be mistyped.
  const warning = text`${nameOf(serviceName, version)} has no finding now. The acceptance covers the release if it gets one.`;
  return {
    blocks: [
      ...(summaries.size > 0 ? [...summaries].map(sentence) : [warning]).map((each) => paragraph(each)),
      paragraph(message(describeAcceptance({ acceptance }))),
    ],
    data: { acceptance, findingCount: summaries.size },
  };
}

/**
 * Takes back the acceptance of a release.
 *
 * @throws {NoDataError} if it has none.
 * @throws {InvalidQueryError} if several versions could be meant.
 */
export async function undoAcceptance(server: Server, choice: ReleaseChoice): Promise<Report> {
  const { serviceName } = choice;
  const { acceptances } = await server.analysis("listAcceptances", {});
  const versions = acceptances.filter((each) => each.serviceName === serviceName).map((each) => each.version);
  const version = choice.version ?? onlyVersion(versions, serviceName, "acceptance");
  if (!versions.includes(version))
    throw new NoDataError(`${quote(serviceName)} has no acceptance for the version ${quote(version)}`);
  await server.analysis("undoAcceptance", { serviceName, version });
  return {
    blocks: [paragraph(text`${nameOf(serviceName, version)} is no longer accepted.`)],
    data: { undone: { serviceName, version } },
  };
}

interface ReleaseFinding {
  readonly release?: Release;
  readonly finding?: Finding;
}

/** Combines live results with the findings that background checks have stored, which are older. */
async function fetchLastingRegressions(
  server: Server,
  serviceName: string,
  range: TimeRange,
): Promise<ReleaseFinding[]> {
  const [fleet, { findings }] = await Promise.all([
    fetchFleet(server, { range, serviceName }),
    server.analysis("listFindings", {}),
  ]);
  const events = fleet.services.flatMap((each) => each.events.filter(isLastingRegression));
  // `endMs` is 0 until a rollback or a fix ends the regression.
  const stored = findings.filter((each) => each.serviceName === serviceName && each.endMs === 0);
  const hasEvent = (found: ReleaseFinding): boolean =>
    events.some((event) => versionOf(event) === versionOf(found));
  return [...events, ...stored.filter((each) => !hasEvent(each))];
}

function versionOf({ release, finding }: ReleaseFinding): string {
  return release?.version ?? finding?.version ?? "";
}

function onlyVersion(versions: readonly string[], serviceName: string, noun: string): string {
  const distinct = [...new Set(versions)];
  if (distinct.length === 1) return distinct[0]!;
  if (distinct.length === 0) throw new NoDataError(`${quote(serviceName)} has no ${noun}`);
  const choices = distinct.map((each) => quote(each)).join(", ");
  throw new InvalidQueryError(
    `${quote(serviceName)} has more than one ${noun}; name one of the versions ${choices}`,
  );
}

function nameOf(serviceName: string, version: string): Text {
  return version === "" ? value(serviceName) : text`${value(serviceName)} ${value(version)}`;
}
