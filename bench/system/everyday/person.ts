// This file says what the person looks at, and in which order.
import { systemClock } from "@hearth/runtime";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";

import { sum } from "../../support/statistics.ts";
import { type Options, SERVICES_PER_ROUND } from "./options.ts";
import { chart, diff, flameGraph, podList, type Question, type Scope, serviceList } from "./questions.ts";
import { flameGraphDigest } from "./responses.ts";
import type { Server } from "./server.ts";

const PRACTICE_PASSES = 5;
const CHART_COUNT = 12;
const WHOLE_TREE_NODES = 500_000;

/** Each service of a round gets another first question, so that none finds its stacks cached. */
const FIRST_QUESTIONS: readonly (readonly [title: string, about: (service: number) => Question])[] = [
  ["first flame graph, 5 min", (service) => flameGraph(last(5 * MINUTE_MS, service))],
  ["first flame graph, 1 h", (service) => flameGraph(last(HOUR_MS, service))],
  ["first diff, 15 min each", diffWithEarlier],
];

/** A server in daily use has answered such questions before. Only the very first one is timed. */
export async function practice(server: Server, options: Options): Promise<void> {
  await server.ask("very first flame graph, 1 h", flameGraph(last(HOUR_MS, 1)));
  await server.untimed(async () => {
    for (let pass = 0; pass < PRACTICE_PASSES; pass++) await browse(server, 0, options);
  });
}

/** Opens the list of services, and visits those of one round. Round 0 is the practice. */
export async function browse(
  server: Server,
  round: number,
  { serviceCount, podCount }: Options,
): Promise<void> {
  await server.ask("list of services", serviceList(last(HOUR_MS), serviceCount));
  const charts = Array.from({ length: CHART_COUNT }, (_, i) =>
    chart(last(HOUR_MS, (CHART_COUNT * round + i) % serviceCount)),
  );
  await server.ask(`charts of ${CHART_COUNT} services at once`, ...charts);

  const firstService = SERVICES_PER_ROUND * round;
  for (let visit = 0; visit < SERVICES_PER_ROUND; visit++) {
    // The order rotates, so that no question is always the first to read stacks after a pause.
    const index = (round + visit) % SERVICES_PER_ROUND;
    const service = firstService + index;
    const [title, about] = FIRST_QUESTIONS[index]!;
    await server.ask(title, about(service));
    await server.ask("chart by pod, 1 h", chart(last(HOUR_MS, service), ["pod"]));
    await server.ask("label values", podList(last(HOUR_MS, service), podCount));
  }

  await server.ask(
    "then its allocations, 5 min",
    flameGraph({ ...last(5 * MINUTE_MS, firstService), kind: "heap" }),
  );
  // The previous round has requested the last hour of this service.
  const revisited = SERVICES_PER_ROUND * Math.max(0, round - 1) + 1;
  await server.ask("refreshed flame graph, 1 h", flameGraph(last(HOUR_MS, revisited)));
  await server.ask("chart by service, 1 h", chart(last(HOUR_MS), ["service_name"]));
}

/** These questions fill the caches for all services, so they must come after the rounds. */
export async function lookAtAll(server: Server): Promise<void> {
  await server.ask("flame graph of all, 5 min", flameGraph(last(5 * MINUTE_MS)));
  await server.ask("flame graph of all, 1 h", flameGraph(last(HOUR_MS)));
}

/** Checks the totals of the whole run, and notes a digest on which the servers should agree. */
export async function checkAll(servers: readonly Server[]): Promise<void> {
  const whole = last(2 * HOUR_MS);
  const trees = [0, 1].map((service) => flameGraph(last(2 * MINUTE_MS, service), WHOLE_TREE_NODES));
  for (const server of servers) {
    await server.untimed(async () => {
      await server.ask("last check", flameGraph(whole), flameGraph({ ...whole, kind: "heap" }));
      server.digest = sum((await server.ask("last check", ...trees)).map(flameGraphDigest));
    });
  }
}

function diffWithEarlier(service: number): Question {
  const left = last(15 * MINUTE_MS, service, systemClock.nowMs() - 30 * MINUTE_MS);
  return diff({ left, right: last(15 * MINUTE_MS, service) });
}

export function last(durationMs: number, service?: number, endUnixMs = systemClock.nowMs()): Scope {
  return { service, kind: "cpu", startUnixMs: endUnixMs - durationMs, endUnixMs };
}
