import { writeFileSync } from "node:fs";
import { loadavg } from "node:os";

import { percentile, sum } from "../../support/statistics.ts";
import type { Load, PreparedProfile } from "./load.ts";
import type { Server } from "./server.ts";

const TITLE_WIDTH = 36;
const CELL_WIDTH = 22;

/** Prints a column for each server. Memory is in units of 2^20 bytes. */
export function printReport(servers: readonly Server[], { options, history, live, gapMs }: Load): void {
  console.log(
    `${options.serviceCount} services; ${history.length} profiles of ${meanKb(history)} KB as history, ` +
      `then ${(1000 / gapMs).toFixed(0)} of ${meanKb(live)} KB a second; ` +
      `load average ${loadavg()[1]!.toFixed(1)}\n`,
  );
  printTimings("latency, ms: p50, p95", servers, "ms");
  printTimings("CPU, ms: p50, p95", servers, "cpuMs");
  for (const title of Object.keys(servers[0]!.figures).sort()) {
    printComparison(title, servers, ({ figures }) => [figures[title]!]);
  }
  printRow("wrong results and failed pushes", servers, ({ faultCount }) => String(faultCount));
  printRow("digest of two whole trees", servers, ({ digest }) => digest.toString(36));
}

/** Writes a JSON array with an object for each server, which includes every single timing. */
export function writeMeasurements(servers: readonly Server[], file: string): void {
  const measurements = servers.map(({ target: { name, pid }, timings, figures, faultCount, digest }) => ({
    name,
    pid,
    asked: timings,
    figures,
    faults: faultCount,
    digest,
  }));
  writeFileSync(file, JSON.stringify(measurements));
}

function printTimings(heading: string, servers: readonly Server[], key: "ms" | "cpuMs"): void {
  printRow(heading, servers, ({ target }) => target.name);
  for (const [title, { length }] of Object.entries(servers[0]!.timings)) {
    const shares = length > 1 ? [0.5, 0.95] : [0.5];
    printComparison(`${title} (${length})`, servers, ({ timings }) => {
      const values = timings[title]!.map((timing) => timing[key]);
      return shares.map((share) => percentile(values, share));
    });
  }
  console.log();
}

/** Prints each server's values, and the ratio of its first value to that of the last server. */
function printComparison(
  title: string,
  servers: readonly Server[],
  valuesOf: (server: Server) => number[],
): void {
  const baseline = servers.at(-1)!;
  printRow(title, servers, (server) => {
    const values = valuesOf(server);
    const text = values.map((value) => value.toFixed(value < 20 ? 1 : 0)).join(", ");
    return server === baseline ? text : `${text} ×${(values[0]! / valuesOf(baseline)[0]!).toFixed(2)}`;
  });
}

function printRow(title: string, servers: readonly Server[], cellOf: (server: Server) => string): void {
  const cells = servers.map((server) => cellOf(server).padStart(CELL_WIDTH));
  console.log(title.padEnd(TITLE_WIDTH) + cells.join(""));
}

function meanKb(profiles: readonly PreparedProfile[]): number {
  return Math.round(sum(profiles.map(({ sizeBytes }) => sizeBytes)) / profiles.length / 1000);
}
