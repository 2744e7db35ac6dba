import { create } from "@bufbuild/protobuf";
import { kindOfLevel } from "@hearth/block";
import { InvokeResponseSchema } from "@hearth/proto/hearth/query/v1";
import { TaskGroup } from "@hearth/runtime";
import { noopLogger } from "@hearth/telemetry";
import { ManualClock, settled } from "@hearth/testing";
import { expect, it } from "@jest/globals";

import { type RepairDeps, withRepairs } from "./repairs.ts";

const BLOCKS = Array.from({ length: 11 }, (_, level) => ({ id: `level-${level}`, level }));
const DAY = BLOCKS.at(-1)!;

function setUp(unreadable: typeof BLOCKS, unreadableIndexes = {}) {
  const clock = new ManualClock();
  const discarded: unknown[] = [];
  const unusableRollups = { ...Object.fromEntries(unreadable.map(({ id }) => [id, true])), coarse: false };
  const response = { unusableRollups, symbolization: { unreadableIndexes } };
  const deps: RepairDeps = {
    backend: { invoke: async () => create(InvokeResponseSchema, response) },
    discardBlock: async (id) => discarded.push(id),
    discardIndex: async (build, id) => void discarded.push({ ...build, id }),
    clock,
    logger: noopLogger,
  };
  const tasks = new TaskGroup(() => {});
  const backend = withRepairs(deps, tasks);
  const blocks = [...unreadable, { ...DAY, id: "healthy" }, { ...DAY, id: "coarse" }];
  return { clock, discarded, query: () => backend.invoke({ blocks }, tasks.signal).then(settled) };
}

it("discards unreadable derived data once, and never a block with profiles", async () => {
  const { discarded, query } = setUp(BLOCKS, { "acme/ab12": "index" });
  await Promise.all([query(), query()]);
  expect(discarded).toEqual([
    ...BLOCKS.filter(({ level }) => kindOfLevel(level).type === "rollup").map(({ id }) => id),
    { tenant: "acme", buildId: "ab12", id: "index" },
  ]);
});

it("starts at most 16 repairs in ten minutes", async () => {
  const { clock, discarded, query } = setUp(Array.from({ length: 99 }, (_, i) => ({ ...DAY, id: `${i}` })));
  await Promise.all([query(), query()]);
  expect(discarded).toHaveLength(16);
  await clock.advance(600_000);
  await query();
  expect(discarded).toHaveLength(32);
});
