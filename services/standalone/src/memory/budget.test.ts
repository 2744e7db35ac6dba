import { buildCatalog, loadSettings } from "@hearth/config";
import { expect, it } from "@jest/globals";
import fc from "fast-check";
import { schemas } from "../settings.ts";
import { planBudget, type Budget } from "./budget.ts";

const MIB = 2 ** 20;
const TARGETS = ["distributor", "segment-writer", "compaction-worker", "query-frontend", "query-backend"];
const LIMITS_ON_ONE_ITEM = /body-limit|recording-size|response-size|metadata-size|index-memory/u;
const JOB_MEMORY = "compaction-worker.job-memory";
/** These size work, which reserves its memory when it runs. */
const OF_WORK = new Set([JOB_MEMORY, "query-backend.working-memory", "query-backend.cache-size"]);
const { byFlag } = buildCatalog(schemas);

function budgetOf(memoryMib: number, cpus: number, ...argv: string[]): Budget {
  const outcome = loadSettings(schemas, {
    argv,
    env: {},
    readFile: () => "",
    versionText: "",
  });
  if (outcome.type !== "run") throw new Error("expected settings");
  return planBudget(outcome.settings, outcome.givenFlags, { memoryBytes: memoryMib * MIB, cpus });
}

it("keeps the default sizes without a limit, and derives the threads from the processors", () => {
  const { sizes, threads } = budgetOf(Infinity, 16);
  expect([...sizes]).toEqual([...sizes.keys()].map((flag) => [flag, byFlag.get(flag)?.setting.default]));
  expect([...threads.values()]).toEqual([16, 16, 15, 15, 8]);
});

it.each([
  [[], 12_000],
  [["-storage.backend=s3", "-storage.s3.bucket-name=b"], 3600],
  [["-storage.backend=s3", "-storage.s3.bucket-name=b", "-segment-writer.segment-duration=500ms"], 7200],
  [["-segment-writer.segment-duration=2s"], 12_000],
  [["-segment-writer.uploads-per-hour=7200"], 7200],
])("with %j, lets a writer store %i segments per hour", (argv, count) => {
  expect(budgetOf(Infinity, 2, ...argv).settings.segmentWriter.uploadsPerHour).toBe(count);
});

it("fits all budgets and threads into the limit, with settings that are valid", () => {
  const services = fc.subarray([...TARGETS, "metastore"], { minLength: 1 });
  const property = fc.property(
    fc.integer({ min: 384, max: 65_536 }),
    fc.integer({ min: 1, max: 64 }),
    services,
    (mib, cpus, names) => {
      const target = `-target=${names.join()}`;
      const { sizes, threads, portions } = budgetOf(mib, cpus, target);
      const held = [...sizes].filter(([flag]) => !LIMITS_ON_ONE_ITEM.test(flag) && !OF_WORK.has(flag));
      const jobCount = threads.get("compaction-worker.job-concurrency") ?? 0;
      expect(jobCount * (sizes.get(JOB_MEMORY) ?? 0)).toBeLessThan((mib - 128) * MIB);
      const heldBytes = held.reduce((sum, [, bytes]) => sum + bytes, 0);
      expect(portions.buffers - heldBytes).toBeCloseTo((Math.min(mib, 2048) * MIB) / 16, 0);
      expect(portions.margin + portions.code + portions.buffers + portions.work).toBeCloseTo(mib * MIB, 0);
      expect(portions.work).toBeGreaterThan(0);
      for (const [, bytes] of [...sizes].filter(([flag]) => LIMITS_ON_ONE_ITEM.test(flag)))
        expect(bytes).toBeLessThanOrEqual(((mib - 128) * MIB) / 2);
      expect(Math.max(1, ...threads.values())).toBeLessThanOrEqual(Math.min(cpus, mib / 160));
      const flags = [...sizes, ...threads].map(([flag, value]) => `-${flag}=${value}`);
      expect(budgetOf(Infinity, 1, target, ...flags).sizes).toEqual(sizes);
    },
  );
  fc.assert(property, { numRuns: 25, examples: [[401, 1, ["compaction-worker", "query-frontend"]]] });
});

it("gives a service more when it runs alone", () => {
  const cacheOf = (target: string): number =>
    budgetOf(1024, 2, `-target=${target}`).settings.queryBackend.cacheBytes;
  expect(cacheOf("query-backend")).toBeGreaterThan(3 * cacheOf("all"));
});

it.each([
  { mib: 512, target: "all", want: 224 },
  { mib: 512, target: "compaction-worker", want: 308 },
  { mib: 2048, target: "compaction-worker", want: 252 },
])("gives a job $want MiB out of $mib, with many processors: $target", ({ mib, target, want }) => {
  expect(budgetOf(mib, 64, `-target=${target}`).sizes.get(JOB_MEMORY)).toBe(want * MIB);
});

it.each([
  { mib: 512, flag: "-target=all", want: { maxTargets: 4096, maxProfileBytes: 8 * MIB } },
  { mib: 1024, flag: "-target=scraper", want: { maxTargets: 20_000, maxProfileBytes: 16 * MIB } },
  { mib: 512, flag: "-scrape.max-targets=9000", want: { maxTargets: 9000 } },
])("fits the scraper into $mib MiB with $flag", ({ mib, flag, want }) => {
  expect(budgetOf(mib, 2, "-scrape.targets=a=a:1", flag).settings.scrape).toMatchObject(want);
});

it("prefers -memory-limit to the container's limit", () => {
  expect(budgetOf(4096, 8, "-memory-limit=512MiB").sizes).toEqual(budgetOf(512, 8).sizes);
});

it("leaves given settings alone, even if they equal the defaults", () => {
  const flags = [
    "-server.max-request-memory=512MiB",
    "-query-backend.cache-size=0",
    "-query-backend.worker-threads=9",
  ];
  expect(budgetOf(512, 8, ...flags).settings).toMatchObject({
    server: { maxRequestMemoryBytes: 512 * MIB },
    queryBackend: { cacheBytes: 0, workerThreads: 9 },
    distributor: { workerThreads: 1 },
  });
});
