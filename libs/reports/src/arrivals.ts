import { toJson, type MessageInitShape } from "@bufbuild/protobuf";
import {
  ArrivalsService,
  ListArrivalsResponseSchema,
  type ListArrivalsRequestSchema,
} from "@hearth/proto/hearth/v1";
import { HOUR_MS } from "@hearth/runtime/time-units";

import { describePeriod } from "./period.ts";
import { message, paragraph, table, text, value, type Block, type Paragraph, type Report } from "./report.ts";
import type { Server } from "./server.ts";
import { NoDataError, quote, quoteIfNeeded, suggest } from "./sources/errors.ts";
import { arrivalsProblem, isAccepted, type Arrival, type Arrivals } from "./text/arrivals.ts";
import { capitalize } from "./text/names.ts";
import { plural } from "./text/numbers.ts";
import { formatAgo, formatClock } from "./text/times.ts";

const MAX_PROBLEMS = 5;

/** Fetches arrivals: the records of whether pushed profiles were accepted, dropped or rejected. */
export async function fetchArrivals(
  { api, signal }: Server,
  request: MessageInitShape<typeof ListArrivalsRequestSchema> = {},
): Promise<Arrivals> {
  const response = await api.call(ArrivalsService.method.listArrivals, request, signal);
  return toJson(ListArrivalsResponseSchema, response, { alwaysEmitImplicit: true }) as Arrivals;
}

/**
 * Says whether profiles arrive, and explains why some were rejected or dropped.
 *
 * @throws {NoDataError} if nothing of the service has arrived.
 */
export async function reportArrivals(
  server: Server,
  { serviceName = "", limit }: { readonly serviceName?: string | undefined; readonly limit: number },
): Promise<Report> {
  const data = await fetchArrivals(server, { serviceName });
  const nowMs = Number(data.nowMs);
  const all = data.services ?? [];
  const services = all
    .filter((each) => serviceName === "" || each.serviceName === serviceName)
    .toSorted((a, b) => Number(isAccepted(a)) - Number(isAccepted(b)));
  if (serviceName !== "" && services.length === 0) {
    const names = all.map((each) => each.serviceName ?? "");
    throw new NoDataError(`no recent push is from ${quote(serviceName)}${suggest(serviceName, names)}`);
  }
  const rows = services.slice(0, limit).map((each) => ({
    cells: [
      value(each.serviceName ?? ""),
      formatAgo(nowMs - Number(each.timeMs)),
      [outcomeOf(each), each.reason ? `: ${each.reason}` : ""],
    ],
    ...(!isAccepted(each) && { tone: "more" as const }),
  }));
  const problems = (data.arrivals ?? []).filter((each) => !isAccepted(each) || each.warnings?.length);
  return {
    blocks: [
      summarizeArrivals(data),
      ...(rows.length > 0
        ? [table("service", ["Service", ">Last push", "Outcome"], rows, services.length)]
        : []),
      ...problems.slice(0, MAX_PROBLEMS).map(describeArrival),
    ],
    link: server.link("status"),
    data,
  };
}

export function summarizeArrivals(arrivals: Arrivals): Block {
  const { counts = [], profilesPerMinute, nowMs } = arrivals;
  const outcomes = Array.from(
    Map.groupBy(counts, outcomeOf),
    ([outcome, own]) =>
      `${plural(
        own.reduce((sum, each) => sum + Number(each.profileCount), 0),
        "profile",
      )} ${outcome}`,
  );
  const period = describePeriod({ fromMs: Number(nowMs) - HOUR_MS, toMs: Number(nowMs) });
  const problem = arrivalsProblem(arrivals, quoteIfNeeded);
  return {
    ...paragraph(
      // Distributors keep their counts in memory, so the hour may have had more.
      `From ${period}, or since the last restart: ${outcomes.join(", ") || "nothing arrived"}.`,
      problem ? "more" : undefined,
    ),
    headline: `${problem ?? `${plural(Number(profilesPerMinute), "profile")} arrived in the last minute`}.`,
  };
}

/** Describes one push, with the remedy if something was wrong with it. */
export function describeArrival(arrival: Arrival): Paragraph {
  const { timeMs, serviceName, profileCount, format, problem, remedy, warnings = [] } = arrival;
  const what = `${plural(Number(profileCount), "profile")} ${outcomeOf(arrival)}${format ? ` (${quoteIfNeeded(format)})` : ""}`;
  const sentences = [problem, remedy, ...warnings].flatMap((each) =>
    each ? capitalize(each).replace(/\.?$/u, ".") : [],
  );
  return {
    ...paragraph(
      sentences.length > 0 ? message(sentences.join(" ")) : "",
      isAccepted(arrival) ? "quiet" : "more",
    ),
    headline: text`${formatClock(Number(timeMs), true)} ${serviceName ? value(serviceName) : "unknown service"}: ${what}.`,
  };
}

function outcomeOf({ outcome = "" }: Pick<Arrival, "outcome">): string {
  return outcome.replace("ARRIVAL_OUTCOME_", "").toLowerCase();
}
