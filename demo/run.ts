// The entry point of `npm run demo`.
import { systemClock, untilAborted } from "@hearth/runtime";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";

import { temporaryFolder } from "../test/support/temporary-folder.ts";
import { linkToGitHost, startGitHost, withSourceLabels } from "./git-host.ts";
import { parseOptions, RECENT_HOURS, USAGE, type Options } from "./options.ts";
import { pushFaultyProfiles, pushProfiles } from "./push.ts";
import { launchServer } from "./server.ts";
import { Shop, type ScheduledProfile } from "./shop/shop.ts";

const LIVE_INTERVAL_MS = 1000;
/** The pause after each hour of older history leaves CPU time for the user's first queries. */
const HISTORY_PAUSE_MS = 1000;

interface Demo {
  readonly url: string;
  readonly shop: Shop;
  readonly startUnixMs: number;
  readonly signal: AbortSignal;
}

async function runDemo(options: Options, signal: AbortSignal): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const folder = cleanup.adopt(temporaryFolder("demo"), (folder) => folder.remove());
  const gitHost = cleanup.use(await startGitHost());
  const server = await launchServer(folder.path, options, gitHost);
  // The data is about to be removed, so a graceful shutdown would only keep the user waiting.
  cleanup.defer(() => server.kill("SIGKILL"));
  print(`Starting Hearth with its data in ${folder.path}`);
  const startUnixMs = systemClock.nowMs();
  const demo = { url: server.url, shop: new Shop(startUnixMs), startUnixMs, signal };
  await untilAborted(server.waitUntilReady(), signal);
  await linkToGitHost(server.url, gitHost, signal);

  const recentMs = Math.min(options.hours, RECENT_HOURS) * HOUR_MS;
  const recent = demo.shop.profilesBetween(startUnixMs - recentMs, startUnixMs).map(withSourceLabels);
  // Push first what the start page's list needs: all CPU profiles, which it charts, and the last ten
  // minutes of the other types, which it names. Their anomalies appear once the rest has arrived.
  const { first = [], later = [] } = Object.groupBy(recent, ({ profiler, unixMs }) =>
    profiler === "process_cpu" || unixMs > startUnixMs - 10 * MINUTE_MS ? "first" : "later",
  );
  try {
    await pushWithProgress(demo, first);
    print(`\nReady after ${process.uptime().toFixed(1)} s. Open ${server.url}/`);
    print("One service has become slower. Can you find the function? Press Ctrl-C to stop.\n");
    await Promise.all([pushHistory(demo, later, options.hours), pushLive(demo)]);
  } catch (error) {
    throw new Error(`could not push to ${server.url}: ${(error as Error).message}\n${server.logs}`, {
      cause: error,
    });
  }
}

async function pushWithProgress({ url, signal }: Demo, profiles: readonly ScheduledProfile[]): Promise<void> {
  const title = `Loading ${profiles.length} recent profiles of the shop`;
  const onProgress = (storedCount: number): void => {
    if (process.stdout.isTTY)
      process.stdout.write(`\r${title}: ${Math.floor((100 * storedCount) / profiles.length)}%`);
  };
  process.stdout.write(title);
  await pushProfiles(url, profiles, { signal, onProgress });
  print("");
  const last = profiles.at(-1);
  if (last !== undefined) await pushFaultyProfiles(url, last.generate(), { signal });
}

/** Pushes the remaining `recent` profiles, then goes back in time hour by hour. */
async function pushHistory(
  { url, shop, startUnixMs, signal }: Demo,
  recent: readonly ScheduledProfile[],
  hours: number,
): Promise<void> {
  print("Loading the other profile types and older history in the background");
  await pushProfiles(url, recent, { signal });
  for (let loaded = RECENT_HOURS; loaded < hours; loaded++) {
    const fromUnixMs = startUnixMs - Math.min(loaded + 1, hours) * HOUR_MS;
    const profiles = shop.profilesBetween(fromUnixMs, startUnixMs - loaded * HOUR_MS);
    await pushProfiles(url, profiles.map(withSourceLabels), { signal });
    await systemClock.sleep(HISTORY_PAUSE_MS, signal);
  }
  print(`All ${hours} h are loaded after ${process.uptime().toFixed(0)} s. New profiles keep arriving.`);
}

async function pushLive({ url, shop, startUnixMs, signal }: Demo): Promise<never> {
  for (let fromUnixMs = startUnixMs; ;) {
    const toUnixMs = Math.max(fromUnixMs, systemClock.nowMs());
    await pushProfiles(url, shop.profilesBetween(fromUnixMs, toUnixMs).map(withSourceLabels), { signal });
    fromUnixMs = toUnixMs;
    await systemClock.sleep(LIVE_INTERVAL_MS, signal);
  }
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

const stop = new AbortController();
// Ctrl-C arrives twice, from the terminal and from npm, so the handlers must stay installed.
for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => stop.abort());
process.stdout.on("error", () => stop.abort());
try {
  const options = parseOptions(process.argv.slice(2));
  if (options.help) process.stdout.write(USAGE);
  else await runDemo(options, stop.signal);
} catch (error) {
  if (stop.signal.aborted) {
    print("\nStopped the server and removed its data.");
  } else {
    process.stderr.write(`demo: ${(error as Error).message}\nFor the options, run: npm run demo -- --help\n`);
    process.exitCode = 1;
  }
}
