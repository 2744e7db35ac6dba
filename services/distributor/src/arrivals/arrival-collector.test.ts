import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { describe, expect, it, jest } from "@jest/globals";
import { rejection, UnavailableError, type RejectionReason } from "@hearth/errors";
import { ArrivalLogService } from "@hearth/proto/hearth/distributor/v1";
import { ArrivalOutcome, ListArrivalsRequestSchema } from "@hearth/proto/hearth/v1";
import { errorInterceptor, implement, inProcessTransport } from "@hearth/rpc";
import { yieldToEventLoop } from "@hearth/runtime";
import { noopLogger } from "@hearth/telemetry";
import { ManualClock } from "@hearth/testing";
import { ArrivalCollector } from "./arrival-collector.ts";
import { ArrivalLog } from "./arrival-log.ts";
import { ArrivalStreams } from "./arrivals-service.ts";
import { groupProfiles } from "./group-profiles.ts";

interface Sent {
  readonly service: string;
  readonly reason?: RejectionReason;
  readonly message?: string;
  readonly address?: string;
}

class FakeDistributor {
  readonly address: string;
  log: ArrivalLog;
  nowMs = 600_000;
  isDown = false;
  readonly transport = inProcessTransport(
    [
      implement(ArrivalLogService, {
        readLog: async () =>
          this.isDown ? Promise.reject(new UnavailableError("down")) : this.log.read(this.nowMs),
      }),
    ],
    [errorInterceptor(noopLogger)],
  );

  constructor(address: string) {
    this.address = address;
    this.log = new ArrivalLog(address);
  }

  receive({ service, address = "10.0.0.1", reason, message = "" }: Sent): void {
    const explanation = reason && rejection({ reason, problem: message });
    const labels = [{ name: "service_name", value: service }];
    const profiles = [{ explanation, labels, batches: [{ serviceName: service, profileTypes: [] }] }];
    const origin = { endpoint: "push", format: "pprof", address, forwardedFor: "", userAgent: "" };
    this.log.add(groupProfiles({ profiles }, undefined), origin, this.nowMs);
  }
}

function twoDistributors() {
  const [a, b] = [new FakeDistributor("a"), new FakeDistributor("b")];
  const collector = new ArrivalCollector({
    clock: { nowMs: () => a.nowMs },
    distributors: () => ({ members: [a, b] }),
  });
  const list = (request: MessageInitShape<typeof ListArrivalsRequestSchema> = {}) =>
    collector.list("acme", create(ListArrivalsRequestSchema, request));
  return { a, b, list, collector };
}

const RARE = { service: "rare", reason: "invalid_labels", message: "label has no value" } as const;

describe("collected arrivals", () => {
  it.each<{ name: string; sent: (n: number) => Sent }>([
    { name: "accepted profiles", sent: () => ({ service: "rare" }) },
    { name: "another reason", sent: (n) => ({ ...RARE, service: `s${n}`, reason: "rate_limited" }) },
    { name: "another message", sent: (n) => ({ ...RARE, service: `s${n}`, message: "name is too long" }) },
    { name: "another sender", sent: (n) => ({ ...RARE, service: `s${n}`, address: "10.0.0.2" }) },
    { name: "another service", sent: (n) => ({ ...RARE, service: "busy", address: `::${n}` }) },
  ])("keep a rare rejection during a flood of $name", async ({ sent }) => {
    const { a, b, list } = twoDistributors();
    a.receive(RARE);
    for (let n = 0; n < 600; n++) (n % 2 ? a : b).receive(sent(n));
    const { arrivals } = await list();
    expect(arrivals).toContainEqual(expect.objectContaining({ serviceName: "rare", problem: RARE.message }));
    expect(arrivals.length).toBeLessThanOrEqual(100);
  });

  it("take bounded memory, however many and long their texts are", () => {
    const { a } = twoDistributors();
    const long = "x".repeat(10_000);
    for (let n = 0; n < 3000; n++)
      a.receive({ service: n + long, ...(n % 5 === 0 && { reason: "invalid_labels", message: long }) });
    expect(a.log.sizeBytes).toBeLessThan(1.5 * 2 ** 20);
  });

  it("list a repeated problem once, and again whenever it recurs", async () => {
    const { a, b, list } = twoDistributors();
    a.receive({ ...RARE, message: "'{pod=a}' has 31 labels" });
    const { cursor, arrivals } = await list();
    b.nowMs += 5;
    b.receive({ ...RARE, message: "'{pod=bb}' has 140 labels" });
    expect((await list({ cursor })).arrivals).toMatchObject([
      { id: arrivals[0]?.id, profileCount: 2n, firstTimeMs: 600_000n, problem: "'{pod=bb}' has 140 labels" },
    ]);
  });

  it("continue after a cursor despite slow clocks, outages and restarts", async () => {
    const { a, b, list, collector } = twoDistributors();
    b.nowMs -= 60_000;
    for (const each of [a, b]) each.receive({ service: "seen" });
    const first = await list();
    b.receive({ service: "late" });
    b.isDown = true;
    const second = await list({ cursor: first.cursor });
    expect(second).toMatchObject({ arrivals: [], missingDistributors: [{ address: "b", problem: "down" }] });
    const ofTenant = { ...create(ListArrivalsRequestSchema), hidesAddresses: true };
    expect((await collector.list("acme", ofTenant)).missingDistributors).toMatchObject([{ address: "" }]);
    b.isDown = false;
    a.log = new ArrivalLog("restarted");
    a.receive({ service: "new" });
    expect((await list({ cursor: second.cursor })).arrivals).toMatchObject([
      { serviceName: "new" },
      { serviceName: "late" },
    ]);
    await expect(list({ cursor: "?" })).rejects.toThrow("invalid cursor");
  });

  it("are counted for an hour, while each service keeps its last arrival", async () => {
    const { a, b, list } = twoDistributors();
    for (const each of [a, b]) each.receive({ service: "rare" });
    expect((await list()).profilesPerMinute).toBe(2n);
    a.nowMs = b.nowMs = 660_000;
    b.receive(RARE);
    const services = [
      { serviceName: "rare", reason: RARE.reason, timeMs: 660_000n, acceptedTimeMs: 600_000n },
    ];
    const counts = [
      { reason: "", profileCount: 2n },
      { reason: RARE.reason, profileCount: 1n },
    ];
    expect(await list()).toMatchObject({
      profilesPerMinute: 0n,
      counts,
      services,
      minutes: [{ startMs: 600_000n }, { startMs: 660_000n }],
    });
    a.nowMs = b.nowMs = 4_200_000;
    expect(await list()).toMatchObject({ counts: counts.slice(1), services });
  });

  it.each([
    { request: { serviceName: "first" }, want: "first" },
    { request: { outcome: ArrivalOutcome.REJECTED }, want: "rare" },
    { request: { limit: 1 }, want: "last" },
  ])("can be selected by $request", async ({ request, want }) => {
    const { a, list } = twoDistributors();
    for (const sent of [{ service: "first" }, RARE, { service: "last" }]) a.receive(sent);
    expect((await list(request)).arrivals).toMatchObject([{ serviceName: want }]);
  });
});

describe("streamed arrivals", () => {
  function streaming() {
    const { a, b, collector } = twoDistributors();
    const clock = new ManualClock();
    const closing = new AbortController();
    const streams = new ArrivalStreams({ collector, clock, closing: closing.signal });
    const disconnect = jest.fn();
    const request = create(ListArrivalsRequestSchema);
    const watch = (tenant = "acme") =>
      streams.watch({ tenant, request, disconnect }, new AbortController().signal);
    return { a, b, clock, closing, disconnect, watch, collect: jest.spyOn(collector, "collect") };
  }

  it("start with everything, and continue with the changes at any distributor", async () => {
    const { a, b, clock, watch } = streaming();
    a.receive({ service: "old" });
    const stream = watch();
    expect((await stream.next()).value).toMatchObject({ arrivals: [{ serviceName: "old" }] });
    b.receive({ service: "new" });
    const [{ value }] = await Promise.all([stream.next(), clock.advance(2000)]);
    const changed = [{ serviceName: "new" }];
    expect(value).toMatchObject({ arrivals: changed, services: changed, profilesPerMinute: 2n });
  });

  it("share polls within a tenant, but not between tenants", async () => {
    const { watch, collect } = streaming();
    for (const tenant of ["acme", "acme", "zoo"]) await watch(tenant).next();
    expect(collect.mock.calls.map(([tenant]) => tenant)).toEqual(["acme", "zoo"]);
  });

  it("let other work run between the lists of a shared poll", async () => {
    const { watch } = streaming();
    let listCount = 0;
    const lists = Array.from({ length: 32 }, () =>
      watch()
        .next()
        .then(() => listCount++),
    );
    await Promise.race(lists);
    await yieldToEventLoop();
    expect(listCount).toBeLessThan(4);
    await Promise.all(lists);
  });

  it("are limited per tenant, and cut off clients that have stopped reading", async () => {
    const { watch, clock, disconnect } = streaming();
    for (let n = 0; n < 32; n++) await watch().next();
    await expect(watch().next()).rejects.toThrow("too many arrival streams");
    await clock.advance(300_000);
    expect(disconnect).toHaveBeenCalledTimes(32);
    expect((await watch().next()).done).toBe(false);
  });

  it("end as soon as the server closes", async () => {
    const { watch, clock, closing, disconnect } = streaming();
    const stream = watch();
    await stream.next();
    const next = stream.next();
    await clock.advance(1);
    closing.abort();
    expect((await next).done).toBe(true);
    expect(disconnect).not.toHaveBeenCalled();
    expect(clock.sleeperCount).toBe(0);
  });
});
