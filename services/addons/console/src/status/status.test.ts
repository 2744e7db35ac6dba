import { hostname } from "node:os";
import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import {
  DescribeResponseSchema,
  HeartbeatRequestSchema,
  ProcessService,
} from "@hearth/proto/hearth/process/v1";
import { ProcessSchema, ProcessState } from "@hearth/proto/hearth/v1";
import { implement, inProcessTransport } from "@hearth/rpc";
import { counter, gauge, histogram, MetricRegistry } from "@hearth/telemetry";
import { ManualClock } from "@hearth/testing";
import { HeartbeatTable, sendHeartbeatsUntil } from "./heartbeats.ts";
import { mergeHistories, MetricHistory } from "./metric-history.ts";
import { listProcesses } from "./process-list.ts";
import { processName } from "./process-status.ts";

const WORKER = create(ProcessSchema, {
  name: "worker",
  components: ["compaction-worker"],
  state: ProcessState.READY,
});

it.each([
  ["", `${hostname()}:4040`],
  ["127.0.0.1", `${hostname()}:4040`],
  ["127.0.0.21", "127.0.0.21:4040"],
  ["fd00::7", "[fd00::7]:4040"],
])("a process that listens on %j is named %s", (host, want) => {
  expect(processName({ host, port: 4040 })).toBe(want);
});

describe("the metric history", () => {
  function recording(clock: ManualClock) {
    const registry = new MetricRegistry();
    const history = new MetricHistory(registry, clock);
    void history.recordUntil(new AbortController().signal);
    const metrics = registry.define({
      arrivals: counter("distributor_arrivals_total", "-", ["outcome"]),
      wait: histogram("segment_ingester_wait_duration_seconds", "-", [1, 10]),
      blocks: gauge("metastore_index_blocks", "-"),
      role: gauge("metastore_raft_state", "-", ["state"]),
    });
    return { ...metrics, read: async () => history.upTo(await history.measure()) };
  }

  it("sums the rates of all processes, and takes the index from the leader", async () => {
    const clock = new ManualClock();
    const [leader, follower] = [recording(clock), recording(clock)];
    await clock.advance(1000);
    for (const { arrivals } of [leader, follower]) arrivals.inc({ outcome: "accepted" }, 30);
    leader.arrivals.inc({ outcome: "rejected" }, 15);
    leader.wait.observe(3);
    leader.role.set({ state: "Leader" }, 1);
    leader.blocks.set(5);
    follower.blocks.set(9);
    await clock.advance(39_000);
    expect(mergeHistories([await leader.read(), await follower.read()], clock.nowMs())).toMatchObject({
      points: [
        { acceptedProfilesPerSecond: 4, rejectedProfilesPerSecond: 1, writeSecondsPerSecond: 0.2, blocks: 5 },
        { acceptedProfilesPerSecond: 0, blocks: 5 },
      ],
      current: { acceptedProfilesPerSecond: 1.5, writesPerSecond: 1 / 40 },
    });
  });

  it("keeps one hour", async () => {
    const clock = new ManualClock();
    const { read } = recording(clock);
    await clock.advance(4_000_000);
    expect((await read()).points).toHaveLength(240);
  });
});

describe("heartbeats", () => {
  it("check dependencies only while somebody watches, and announce a shutdown", async () => {
    const clock = new ManualClock();
    const table = new HeartbeatTable(clock);
    const transport = inProcessTransport(
      [implement(ProcessService, { heartbeat: (request) => table.record(request) })],
      [],
    );
    const scopes = new Set<string>();
    const describeWorker = async (scope: string) => {
      scopes.add(scope);
      return WORKER;
    };
    const stop = new AbortController();
    const sending = sendHeartbeatsUntil(
      { metastores: () => [{ transport }], blockFormat: async () => 3, describe: describeWorker, clock },
      stop.signal,
    );
    await clock.advance(61_000);
    expect([...scopes]).toEqual(["process"]);
    expect(table.read()).toMatchObject([{ ageMs: 1000, isStopping: false }]);
    await clock.advance(10_000);
    expect(scopes).toContain("all");
    stop.abort();
    await Promise.allSettled([sending]);
    expect(table.read()).toMatchObject([{ isStopping: true }]);
    await clock.advance(300_000);
    expect(table.read()).toEqual([]);
  });
});

describe("the senders of heartbeats", () => {
  it.each([
    { afterMs: 19_000, heard: [{ blockFormat: 4 }], isComplete: false },
    { afterMs: 21_000, heard: [{ blockFormat: 4 }], isComplete: true },
    { afterMs: 200_000, heard: [{ blockFormat: 4 }], isComplete: true },
    { afterMs: 300_000, heard: [], isComplete: true },
  ])("are $heard after $afterMs ms of silence", async ({ afterMs, ...want }) => {
    const clock = new ManualClock();
    const table = new HeartbeatTable(clock);
    table.record(create(HeartbeatRequestSchema, { process: WORKER, blockFormat: 4 }));
    await clock.advance(afterMs);
    expect(table.senders()).toMatchObject(want);
  });
});

describe("the process list", () => {
  const metastore = (init: Pick<MessageInitShape<typeof DescribeResponseSchema>, "heartbeats">) =>
    create(DescribeResponseSchema, {
      ...init,
      process: { name: "metastore", components: ["metastore"], uptimeMs: 60_000n },
    });

  it.each([
    { name: "trusts the newest heartbeat", last: { ageMs: 1000 }, want: [ProcessState.READY] },
    {
      name: "shows a silent process as unreachable",
      last: { ageMs: 30_000 },
      want: [ProcessState.UNREACHABLE],
    },
    { name: "leaves out a process that has shut down", last: { ageMs: 30_000, isStopping: true }, want: [] },
  ])("$name", ({ last, want }) => {
    const responses = [last, { ageMs: 90_000 }].map((each) =>
      metastore({ heartbeats: [{ ...each, process: WORKER }] }),
    );
    const { processes } = listProcesses({ responses, failures: [], unaddressed: [] });
    expect(processes.filter(({ name }) => name === "worker").map(({ state }) => state)).toEqual(want);
  });

  it("tells missing components from components that are unreachable or have no address", () => {
    const failures = (["query-backend", "query-frontend"] as const).map((component) => ({
      name: "reader",
      component,
      problem: "down",
    }));
    expect(
      listProcesses({ responses: [metastore({})], failures, unaddressed: ["distributor"] }),
    ).toMatchObject({
      processes: [
        { name: "metastore" },
        { name: "reader", state: ProcessState.UNREACHABLE, problem: "down" },
      ],
      missingComponents: ["segment-writer", "compaction-worker"],
      notes: ["To list every distributor, set -distributor.address."],
    });
  });
});
