import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import type { ChangeEvent } from "@hearth/proto/hearth/v1";

import { goldenFlags, longPushTimeouts, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { shortName } from "./cases.ts";
import { compactClip, FIXTURE_PATH, type CompactService } from "./compact-set.ts";
import { applyChange, sourceDirOf } from "./deployment.ts";
import { orderServiceHistory, type OrderServiceRelease } from "./order-service.ts";
import { planRuns, SERVICES } from "./plan.ts";
import { looped, replay, type History } from "./replay.ts";

const NOW_MS = Date.UTC(2026, 0, 1, 12);
const TIMEOUT_MS = 120_000;

const fixture = JSON.parse(gunzipSync(readFileSync(FIXTURE_PATH)).toString()) as Record<
  string,
  CompactService
>;
const folder = temporaryFolder("releases");
let server: ServerProcess;

beforeAll(async () => {
  server = await ServerProcess.start({ dir: folder.path, flags: [...goldenFlags, ...longPushTimeouts] });
}, TIMEOUT_MS);

afterAll(async () => {
  await server[Symbol.asyncDispose]();
  folder.remove();
});

async function alarmsOf(history: History): Promise<ChangeEvent[]> {
  const target = { url: server.url, tenant: history.serviceName };
  const listed = await replay(target, history, NOW_MS, new AbortController().signal);
  return listed.flatMap(({ events }) => events).filter(({ release }) => release !== undefined);
}

function recordedHistory(name: string, before: string, after: string): History {
  const service = fixture[name] as CompactService;
  const side = (run: string) =>
    looped((service.runs[run] ?? []).map((upload) => compactClip(service, upload)));
  return {
    serviceName: `${name}-${after}`,
    profileType: service.profileType,
    before: side(before),
    after: side(after),
  };
}

/** Returns a line of the file that a run changed, as it was when the run was recorded. */
function sourceLine(name: string, runName: string, line: number): string | undefined {
  const service = SERVICES.find((candidate) => candidate.name === name);
  const run = service && planRuns(service, "tuning").find((candidate) => candidate.name === runName);
  if (service === undefined || run?.change === undefined)
    throw new Error(`${name} has no change named ${runName}`);
  const source = applyChange(readFileSync(join(sourceDirOf(service), run.change.file), "utf8"), run.change);
  return source.split("\n")[line - run.addedLines - 1];
}

describe("the recordings of four frameworks", () => {
  // The SDK for Node.js reports only the line on which a function begins.
  it.concurrent.each([
    { service: "gin", run: "more-work", name: "snap", file: "tracking.go", code: "math." },
    {
      service: "django",
      run: "more-work",
      name: "find_duplicates",
      file: "triage.py",
      code: "matcher.ratio()",
    },
    {
      service: "express",
      run: "library-call",
      name: "formatDate",
      file: "text.js",
      code: "function formatDate",
    },
    {
      service: "spring",
      run: "library-call",
      name: "money",
      file: "StatementService.java",
      code: "getCurrencyInstance(",
    },
  ])(
    "$service: a release is blamed, with the function $name and its line",
    async ({ service, run, name, file, code }) => {
      const alarms = await alarmsOf(recordedHistory(service, "unchanged-1", run));
      const causes = alarms.map(({ release, finding }) => {
        const { functionName = "", file: path = "", line = 0 } = finding?.causes[0] ?? {};
        return [
          release?.version,
          shortName(functionName),
          path.split("/").at(-1),
          sourceLine(service, run, line),
        ];
      });
      expect(causes).toEqual([["2.0.0", name, file, expect.stringContaining(code)]]);
    },
    TIMEOUT_MS,
  );

  it.concurrent.each(SERVICES.map(({ name }) => name))(
    "%s: a release that only moves line numbers raises no alarm",
    async (service) => {
      expect(await alarmsOf(recordedHistory(service, "unchanged-1", "unchanged-2"))).toEqual([]);
    },
    TIMEOUT_MS,
  );
});

describe("the recordings of the order service", () => {
  it.concurrent.each<OrderServiceRelease & { rule: string; blamed: string[] }>([
    {
      rule: "+30% is found while the load falls",
      language: "go",
      build: "large",
      load: 0.8,
      blamed: ["Sku"],
    },
    { rule: "+8% in a small function is found in Python", language: "py", build: "small", blamed: ["rank"] },
    { rule: "+8% in a small function is found in Java", language: "java", build: "small", blamed: ["rank"] },
    { rule: "a leak is found", language: "go", build: "leaking", isHeap: true, blamed: ["Remember"] },
    { rule: "a steady heap is no leak", language: "go", build: "harmless", isHeap: true, blamed: [] },
    { rule: "added comments are harmless", language: "node", build: "harmless", blamed: [] },
    {
      rule: "rising load is not blamed on a release",
      language: "java",
      build: "harmless",
      load: 1.5,
      blamed: [],
    },
  ])(
    "$rule",
    async ({ blamed, ...release }) => {
      const alarms = await alarmsOf(orderServiceHistory(release));
      expect(alarms.map(({ finding }) => shortName(finding?.causes[0]?.functionName ?? ""))).toEqual(blamed);
    },
    TIMEOUT_MS,
  );
});
