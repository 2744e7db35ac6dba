import { createHash } from "node:crypto";
import { cpSync, existsSync, globSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";

import { RECENT_HOURS } from "../../../demo/options.ts";
import { BACKFILL_FLAGS, pushFaultyProfiles, pushProfiles } from "../../../demo/push.ts";
import { Shop } from "../../../demo/shop/shop.ts";
import { ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

/** The browser's clock is frozen at this time. By default, a test server's clock starts here. */
export const NOW_UNIX_MS = Date.parse("2026-03-10T19:00:00Z");

const ROOT = join(import.meta.dirname, "..", "..", "..");
const PRELOADS = ["shifted-clock.mjs", "fake-github.mjs"];

export interface TestServer extends AsyncDisposable {
  readonly url: string;
  /** The data directory, which is removed when the server is disposed of. */
  readonly dir: string;
  readonly process: ServerProcess;
}

/**
 * Starts a server that accepts profiles of any age. The server starts without data, or with a copy
 * of the data directory `copyOf`.
 */
export async function startServer(
  flags: readonly string[] = [],
  { copyOf, clockUnixMs = NOW_UNIX_MS }: { copyOf?: string; clockUnixMs?: number } = {},
): Promise<TestServer> {
  const folder = temporaryFolder("ui");
  if (copyOf !== undefined) cpSync(copyOf, folder.path, { recursive: true });
  const server = await ServerProcess.start({
    dir: folder.path,
    flags: [...BACKFILL_FLAGS, ...flags],
    env: {
      NODE_OPTIONS: PRELOADS.map(
        (name) => `--import=${pathToFileURL(join(import.meta.dirname, name)).href}`,
      ).join(" "),
      CLOCK_SHIFT_MS: String(clockUnixMs - Date.now()),
    },
  });
  return {
    url: server.url,
    dir: folder.path,
    process: server,
    async [Symbol.asyncDispose]() {
      // The data is thrown away, so there is no reason to wait for a clean shutdown.
      await server.kill("SIGKILL");
      folder.remove();
    },
  };
}

/** Starts a server with the shop's last six hours, and with yesterday's CPU time of checkout. */
export async function startShopServer(flags: readonly string[] = []): Promise<TestServer> {
  const shop = new Shop(NOW_UNIX_MS);
  // The latest profiles end after `NOW_UNIX_MS`. A server counts them whole until then, and only in
  // part afterwards, so a page's numbers would change in the middle of an early test.
  const clockUnixMs = NOW_UNIX_MS + MINUTE_MS;
  const server = await startServer(flags, { copyOf: await cachedShopData(shop), clockUnixMs });
  // Arrivals are kept only in memory, so the cached data has none. Push the latest profiles now, to
  // give the UI some arrivals to show.
  const latest = shop.profilesBetween(CACHE_END_UNIX_MS, NOW_UNIX_MS);
  try {
    await pushProfiles(server.url, latest);
    for (const profile of latest.slice(-1)) await pushFaultyProfiles(server.url, profile.generate());
    return server;
  } catch (error) {
    await server[Symbol.asyncDispose]();
    throw error;
  }
}

const CACHE_END_UNIX_MS = NOW_UNIX_MS - 2 * MINUTE_MS;

/**
 * Returns a data directory with the shop's history. The directory is reused across test runs until
 * a file in `demo/shop` changes.
 */
async function cachedShopData(shop: Shop): Promise<string> {
  const hash = createHash("sha256");
  for (const path of globSync("demo/shop/**/*.{ts,txt,go}", { cwd: ROOT }).sort())
    hash.update(readFileSync(join(ROOT, path)));
  const dir = join(
    ROOT,
    "node_modules",
    ".cache",
    "shop",
    `${NOW_UNIX_MS}-${hash.digest("hex").slice(0, 12)}`,
  );
  if (existsSync(dir)) return dir;

  process.stderr.write("Loading the shop's profiles. Later runs will reuse them.\n");
  const recent = shop.profilesBetween(NOW_UNIX_MS - RECENT_HOURS * HOUR_MS, CACHE_END_UNIX_MS);
  const yesterday = shop
    .profilesBetween(NOW_UNIX_MS - 27.25 * HOUR_MS, NOW_UNIX_MS - 24 * HOUR_MS)
    .filter(({ service, profiler }) => service === "checkout" && profiler === "process_cpu");
  // Start this server's clock five minutes early. Servers that reuse the data start near
  // `NOW_UNIX_MS`, and must not find timestamps from their future in it.
  await using server = await startServer([], { clockUnixMs: NOW_UNIX_MS - 5 * MINUTE_MS });
  await pushProfiles(server.url, [...yesterday, ...recent]);
  await server.process.kill("SIGTERM");
  cpSync(server.dir, `${dir}.${process.pid}`, { recursive: true });
  renameSync(`${dir}.${process.pid}`, dir);
  return dir;
}
