import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";

import { fixtureFile } from "@hearth/elf/testing";
import { HOUR_MS } from "@hearth/runtime/time-units";

import { pushProfiles } from "../../../demo/push.ts";
import { Shop } from "../../../demo/shop/shop.ts";
import { NOW_UNIX_MS } from "../../ui/harness/servers.ts";
import type { Session } from "./transcript.ts";

export const RANGE = { from: "2026-03-10T16:00Z", to: "2026-03-10T19:00Z" };

/** Pushes the demo's slower release, its leak, and a harmless release. */
export async function pushShop(url: string): Promise<void> {
  const wanted = new Set([
    "checkout process_cpu",
    "cart process_cpu",
    "payments process_cpu",
    "payments memory",
  ]);
  const profiles = new Shop(NOW_UNIX_MS).profilesBetween(NOW_UNIX_MS - 5.5 * HOUR_MS, NOW_UNIX_MS);
  await pushProfiles(
    url,
    profiles.filter(({ service, profiler }) => wanted.has(`${service} ${profiler}`)),
  );
  // The list of all services waits for its checks only for a while, so we run them first. They get
  // the commands' range, because the server's clock moves on, and their sides would move with it.
  const body = JSON.stringify({ start: Date.parse(RANGE.from), end: Date.parse(RANGE.to) });
  const request = { method: "POST", headers: { "content-type": "application/json" }, body };
  const list = async () => (await fetch(`${url}/hearth.v1.AnalysisService/ListChanges`, request)).json();
  while (((await list()) as { pendingChecks?: number }).pendingChecks);
}

/** Returns what golden/server.txt needs, including a program that serves a real Go profile. */
export async function shopSession(url: string, cwd: string): Promise<Session & AsyncDisposable> {
  writeFileSync(join(cwd, "ledger"), fixtureFile("cpp-lto"));
  const profile = readFileSync(join(import.meta.dirname, "runs", "go-before.pprof"));
  const program = createServer((request, response) =>
    request.url === "/debug/pprof/profile?seconds=3" ? response.end(profile) : response.writeHead(404).end(),
  );
  await once(program.listen(0, "127.0.0.1"), "listening");
  const address = `127.0.0.1:${(program.address() as AddressInfo).port}`;
  return {
    cwd,
    env: { HEARTH_URL: url, PPROF: address, RANGE: `--from ${RANGE.from} --to ${RANGE.to}` },
    masks: [
      [url, "http://hearth"],
      [address, "program"],
      // The state of the server depends on the time.
      [/^PROCESS .*\n.* ready .*$/gmu, "(the process is ready)"],
      [/^Growth.*(?:\n(?!Received).+)?$/gmu, "(the growth)"],
      [/^Received: .*$/gmu, "(the rates)"],
      [/From [\d: -]+to[\d: -]+UTC(, [a-z ]+): \S+/gu, "From (the last hour)$1: N"],
      [/^\d\d:\d\d:\d\d | +\d+ (?:s|min) ago/gmu, " (time) "],
    ],
    [Symbol.asyncDispose]: () => program[Symbol.asyncDispose](),
  };
}
