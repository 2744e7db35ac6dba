/**
 * Measures an ordinary day: profiles arrive steadily on top of an hour of history, while a person
 * makes the queries of Grafana and Profiles Drilldown. It needs Linux, and takes several minutes.
 *
 *   npm run bench -- everyday [--url URL --pid PID [--name TEXT]]... [OPTIONS]
 *
 * 1. The servers get the history as fast as they take it. The person practices on three services.
 * 2. Ingest runs alone. Each pod sends a CPU and a heap profile every 15 seconds.
 * 3. Ingest goes on. In each round, the person opens the list of services, visits three whose flame
 *    graphs nobody has requested, and pauses. The servers are queried one after the other.
 * 4. Ingest ends. The totals are checked once more, and a digest of two whole trees is printed.
 *
 * A wrong total in any response or a failed push gives exit code 1.
 *
 *   --rounds 9           The number of rounds. Each adds three services to the load.
 *   --pods 3             The number of pods of each service.
 *   --history-every 60   The seconds between two CPU profiles of a service in the history.
 *   --alone 60           The seconds for which ingest runs alone.
 *   --pause 7            The seconds for which the person pauses after each round.
 *   --busy               Suspends ingest during queries, and queries all servers at once. Use it on
 *                        a busy machine, and read only the CPU times.
 *   --profiles DIR       Draws from other recordings; see bench/system/everyday/recordings/README.md.
 *   --cache DIR          Keeps the generated profiles for later runs with the same recordings.
 *   --out FILE           Also writes all measurements as JSON.
 *
 * Without --url, the benchmark starts the server of this checkout. Otherwise, give --url and --pid
 * for each Pyroscope-compatible server. All get the same bytes at the same time, and ratios are to
 * the last one. Each must be a single process on this machine that serves plain HTTP, and PID is
 * its own ID, not that of npm. Start it on empty folders, with default compaction and these flags:
 *
 *   -auth.multitenancy-enabled=true
 *   -validation.reject-older-than=0 -validation.reject-newer-than=0
 *   -querier.max-query-length=0 -querier.max-query-lookback=0
 *   -distributor.ingestion-rate-limit-mb=10000 -distributor.ingestion-burst-size-mb=10000
 *
 * Give Pyroscope -architecture.storage=v2 as well.
 *
 *   npm run bench -- everyday --slow-bucket [OPTIONS]
 *
 * This runs nine processes on a bucket with the latency and the errors of S3. They get a thin day
 * of history, and then five profiles a second from 20 services. It measures three parts:
 *
 *   rest      the monthly bill without pushes and queries, over --alone seconds
 *   load      the monthly bill for requests, and the acknowledgements, over --alone seconds
 *   queries   the round trips in a row, requests and bytes of each question, with empty caches
 *
 * Checks for regressions run every five minutes, so give --alone 300 for the exact bill under load.
 * Round trips are overstated on a machine so busy that the work between two reads takes 300 ms.
 *
 *   --parts rest,load,queries
 *   --ask PATTERN        Asks only the questions whose titles match.
 *   --writers 2          The number of segment writers. With 0, a single process runs.
 *   --checkout DIR       Runs the server of another installed checkout.
 *   --flag=FLAG          Passes a flag to every process. It may be repeated.
 */
import { goldenFlags, ServerProcess } from "../../../test/support/server-process.ts";
import { temporaryFolder } from "../../../test/support/temporary-folder.ts";
import { runDay } from "./day.ts";
import { measureOnBucket } from "./on-bucket.ts";
import { type Options, parseOptions } from "./options.ts";
import { printReport, writeMeasurements } from "./report.ts";
import { Server } from "./server.ts";

process.exitCode = await main(process.argv.slice(2));

async function main(args: string[]): Promise<number> {
  let options: Options;
  try {
    options = parseOptions(args);
  } catch (error) {
    console.error(`everyday: ${(error as Error).message}`);
    return 2;
  }
  if (options.slowBucket) return measureOnBucket(options, options.slowBucket);
  return options.targets.length > 0 ? measure(options) : measureCheckout(options);
}

async function measureCheckout(options: Options): Promise<number> {
  const folder = temporaryFolder("everyday");
  try {
    // `ServerProcess` turns the warm-up off, but users have it on.
    const flags = [...goldenFlags, "-query-backend.warm-up=true"];
    await using server = await ServerProcess.start({ dir: folder.path, flags, isTuned: true });
    return await measure({ ...options, targets: [{ name: "hearth", url: server.url, pid: server.pid }] });
  } finally {
    folder.remove();
  }
}

async function measure(options: Options): Promise<number> {
  const servers = options.targets.map((target) => new Server(target));
  for (const server of servers) await server.waitUntilReady();
  const load = await runDay(servers, options);
  printReport(servers, load);
  if (options.outFile !== undefined) writeMeasurements(servers, options.outFile);
  return servers.some(({ faultCount }) => faultCount > 0) ? 1 : 0;
}
