/** Tests what a push sends to the segment writers and what it returns to the client. */
import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import {
  CanceledError,
  Code,
  DeadlineExceededError,
  InternalError,
  InvalidArgumentError,
  ResourceExhaustedError,
  storageFailure,
  UnavailableError,
  type DomainError,
  RemoteError,
} from "@hearth/errors";
import { PushResponseSchema } from "@hearth/proto/hearth/segmentwriter/v1";
import { PushRequestSchema } from "@hearth/proto/push/v1";
import { buildPprof } from "@hearth/testing";

import type { PushedProfile } from "../prepare/pprof/prepare-input.ts";
import { push } from "../receive/push-rpc.ts";
import {
  cpuSketch,
  FakeWriter,
  pushedCpu,
  pushedNameless,
  signal,
  testBench,
  type TestBench,
} from "../../test/support/fakes.ts";

/** Pushes the profiles in a single request, as a client would, with one series per profile. */
function pushAll(bench: TestBench, profiles: readonly PushedProfile[]): Promise<void> {
  const series = profiles.map(({ labels, body, id }) => ({
    labels: [...labels],
    samples: [{ rawProfile: body, ID: id ?? "" }],
  }));
  return push(create(PushRequestSchema, { series }), "acme", bench.distributor, signal);
}

async function failureOf(work: Promise<unknown>): Promise<DomainError> {
  const outcome = await work.then(
    () => undefined,
    (error: unknown) => error,
  );
  expect(outcome).toBeInstanceOf(Error);
  return outcome as DomainError;
}

describe("a push", () => {
  it("sends the rows of its service to a segment writer", async () => {
    const bench = testBench();
    await pushAll(bench, [pushedCpu("api")]);
    expect(bench.writer.requests).toMatchObject([
      { tenant: "acme", shard: 1, batches: [{ serviceName: "api" }] },
    ]);
    const [columns] = bench.writer.columns;
    expect(columns?.rows.count).toBe(1);
    expect(columns?.series[0]?.labels).toContainEqual({ name: "service_name", value: "api" });
  });

  it("sends one request per shard, whatever the number of series", async () => {
    const bench = testBench({ shards: { api: 1, web: 1, db: 2 } });
    const services = Array.from({ length: 60 }, (_, index) => ["api", "web", "db"][index % 3]!);
    await pushAll(
      bench,
      services.map((service) => pushedCpu(service)),
    );
    const summary = bench.writer.requests.map(({ shard, batches = [] }) => ({
      shard,
      batches: batches.length,
    }));
    expect(summary).toEqual([
      { shard: 1, batches: 40 },
      { shard: 2, batches: 20 },
    ]);
  });

  it("sends identical rows when retried with its ID, so that storage recognizes them", async () => {
    const bench = testBench();
    await pushAll(bench, [{ ...pushedCpu("api"), id: "1" }]);
    await pushAll(bench, [{ ...pushedCpu("api"), id: "1" }]);
    const [first, second] = bench.writer.columns;
    expect(second?.rows.profileId).toEqual(first?.rows.profileId);
  });

  it("succeeds without storing anything if all values are zero", async () => {
    const bench = testBench();
    await pushAll(bench, [pushedCpu("api", { samples: [{ stack: ["a"], values: [0] }] })]);
    expect(bench.writer.requests).toEqual([]);
  });

  it.each([
    { name: "no series", series: [] },
    { name: "a series without samples", series: [{ labels: [], samples: [] }] },
  ])("with $name is rejected", async ({ series }) => {
    const request = create(PushRequestSchema, { series });
    await expect(push(request, "acme", testBench().distributor, signal)).rejects.toMatchObject({
      code: Code.InvalidArgument,
      message: "no profiles received",
    });
  });
});

describe("an invalid profile", () => {
  it("fails a request on its own, with the message of the violated rule", async () => {
    const error = await failureOf(pushAll(testBench(), [pushedNameless("api")]));
    expect(error).toMatchObject({
      code: Code.InvalidArgument,
      message: expect.stringMatching(/^invalid labels '\{service_name="api"\}': label __name__ is missing/),
    });
  });

  it("does not affect the other profiles, and the message says how many failed", async () => {
    const bench = testBench();
    const bad = { ...pushedNameless("bad"), id: "x-1" };
    const error = await failureOf(pushAll(bench, [pushedCpu("good"), bad, pushedCpu("better")]));
    expect(bench.writer.services).toEqual(["good", "better"]);
    expect(error.code).toBe(Code.InvalidArgument);
    expect(error.message).toMatch(
      /^1 of 3 profiles failed, the others are stored; profile 1 \(id x-1\): invalid labels/,
    );
  });

  it.each([
    { name: "not a pprof profile", body: Buffer.from("this is no profile"), reason: "malformed_profile" },
    {
      name: "corrupt gzip data",
      body: Buffer.from(`1f8b0800${"00".repeat(20)}`, "hex"),
      reason: "malformed_profile",
    },
    {
      name: "too old",
      body: buildPprof({ ...cpuSketch, timeNanos: 1_000_000_000_000_000_000n }),
      reason: "not_in_ingestion_window",
    },
  ])("is a client error and is counted by its reason: $name", async ({ body, reason }) => {
    const bench = testBench();
    const error = await failureOf(pushAll(bench, [{ ...pushedCpu("api"), body }]));
    expect(error.code).toBe(Code.InvalidArgument);
    expect(await bench.metric(`discarded_samples_total{reason="${reason}",tenant="acme"}`)).toBe(1);
    expect(bench.writer.requests).toEqual([]);
  });
});

describe("a failure of a segment writer", () => {
  it.each([
    { name: "unreachable", error: new UnavailableError("no") },
    { name: "too slow for its own time limit", error: new DeadlineExceededError("deadline exceeded") },
    { name: "overloaded", error: new ResourceExhaustedError("full") },
    { name: "internal error", error: new InternalError("oops") },
    { name: "unknown error", error: new RemoteError(Code.Unknown, "?") },
    { name: "programming error", error: new TypeError("x is not a function") },
  ])("makes the distributor try the next one for the same shard: $name", async ({ error }) => {
    const [first, second] = [new FakeWriter(), new FakeWriter()];
    first.fail(error);
    await pushAll(testBench({ writers: [first, second], shards: { api: 7 } }), [pushedCpu("api")]);
    expect(second.requests).toMatchObject([{ shard: 7 }]);
    expect(second.requests).toEqual(first.requests);
  });

  it("at every writer lets the client retry, and tells it when", async () => {
    const writers = Array.from({ length: 9 }, () => new FakeWriter());
    for (const writer of writers) writer.fail(new InternalError("disk /var/lib is full"));
    const error = await failureOf(pushAll(testBench({ writers }), [pushedCpu("api")]));
    expect(error).toMatchObject({ code: Code.Unavailable, retryAfterMs: 1000 });
    expect(error.message).not.toContain("/var/lib");
    expect(writers.filter(({ requests }) => requests.length > 0)).toHaveLength(6);
  });

  it("that the bucket caused is passed on, also to a push that times out behind it", async () => {
    const writers = [new FakeWriter(), new FakeWriter()];
    const bench = testBench({ writers });
    const messageOf = async (service: string) =>
      (await failureOf(pushAll(bench, [pushedCpu(service)]))).message;
    writers[0]!.fail(
      new UnavailableError(storageFailure({ problem: "object storage failed with AccessDenied" })),
    );
    writers[1]!.fail(new UnavailableError("connection refused"));
    expect(await messageOf("a")).toBe("object storage failed with AccessDenied");
    for (const writer of writers) writer.fail(new DeadlineExceededError("too slow"));
    expect(await messageOf("b")).toBe("object storage failed with AccessDenied");
    for (const writer of writers) writer.fail(new UnavailableError("connection refused"));
    expect(await messageOf("c")).toBe(
      "no segment writer could store the profiles: connection refused; retry",
    );
  });

  it("for one batch only fails the profile of that batch", async () => {
    const bench = testBench();
    bench.writer.rejectBatches([{ batch: 1, code: Code.Unavailable, message: "the segment was not stored" }]);
    const error = await failureOf(pushAll(bench, [pushedCpu("a"), pushedCpu("b"), pushedCpu("c")]));
    expect(error).toMatchObject({ code: Code.Unavailable, retryAfterMs: 1000 });
    expect(error.message).toMatch(/^1 of 3 profiles failed, the others are stored; profile 1: /);
  });

  it("takes precedence over client errors, so that the client retries", async () => {
    const bench = testBench();
    bench.writer.rejectBatches([{ batch: 0, code: Code.Internal, message: "secret" }]);
    const error = await failureOf(pushAll(bench, [pushedNameless("bad"), pushedCpu("good")]));
    expect(error.code).toBe(Code.Unavailable);
    expect(error.message).toContain("2 of 2 profiles failed");
    expect(error.message).not.toContain("secret");
  });

  it("in one shard does not affect other shards", async () => {
    const bench = testBench({ shards: { api: 1, db: 2 } });
    bench.writer.handler = ({ shard }) => {
      if (shard === 2) throw new UnavailableError("no");
      return create(PushResponseSchema);
    };
    const error = await failureOf(pushAll(bench, [pushedCpu("api"), pushedCpu("db")]));
    expect(error.message).toContain("1 of 2 profiles failed");
  });

  it("does not lead to further attempts if the request is invalid", async () => {
    const writers = [new FakeWriter(), new FakeWriter()];
    writers[0]!.fail(new InvalidArgumentError("invalid shard"));
    const error = await failureOf(pushAll(testBench({ writers }), [pushedCpu("api")]));
    expect(error.code).toBe(Code.InvalidArgument);
    expect(writers[1]!.requests).toEqual([]);
  });

  it("that uses up all the time lets the client retry", async () => {
    const writers = [new FakeWriter(), new FakeWriter()];
    const { distributor, clock } = testBench({ writers });
    writers[0]!.handler = async (_request, attempt) => {
      await clock.advance(10_000);
      throw attempt.reason;
    };
    const [error] = await distributor.push("acme", [pushedCpu("api")], signal);
    expect(error).toMatchObject({
      code: Code.Unavailable,
      message: "timed out storing the profiles; retry",
    });
    expect(writers[1]!.requests).toEqual([]);
  });

  it("to respond costs at most half the time, and the next writer gets the rest", async () => {
    const writers = [new FakeWriter(), new FakeWriter()];
    writers[0]!.handler = (_request, signal) =>
      new Promise((_resolve, reject) => {
        signal.addEventListener("abort", () => reject(signal.reason as Error));
      });
    const bench = testBench({ writers, settings: { pushTimeoutMs: 10_000 } });
    const firstAttempt = bench.clock.nextSleepMs((ms) => ms < 10_000);
    const pushed = pushAll(bench, [pushedCpu("api")]);
    expect(await firstAttempt).toBe(5_000);
    bench.clock.jump(5_000);
    await pushed;
    expect(writers[1]!.services).toEqual(["api"]);
  });

  it("is assumed if the response is invalid, and no profile counts as stored", async () => {
    const bench = testBench();
    bench.writer.rejectBatches([{ batch: 7, code: Code.InvalidArgument, message: "?" }]);
    const error = await failureOf(pushAll(bench, [pushedCpu("api")]));
    expect(error.code).toBe(Code.Unavailable);
  });

  it("leads to further attempts even after the client has disconnected", async () => {
    const writers = [new FakeWriter(), new FakeWriter()];
    const client = new AbortController();
    writers[0]!.handler = () => {
      client.abort(new CanceledError("client disconnected"));
      throw new UnavailableError("no");
    };
    const bench = testBench({ writers });
    await bench.distributor.push("acme", [pushedCpu("api")], client.signal);
    expect(writers[1]!.services).toEqual(["api"]);
  });
});

describe("asynchronous ingest", () => {
  it("responds before the writer does, and closing waits for the writer", async () => {
    const bench = testBench({ limits: { asyncIngest: true } });
    const stored = Promise.withResolvers<void>();
    bench.writer.handler = () => stored.promise.then(() => create(PushResponseSchema));
    await pushAll(bench, [pushedCpu("api")]);
    let isClosed = false;
    const closing = bench.sender[Symbol.asyncDispose]().then(() => (isClosed = true));
    await Promise.resolve();
    expect(isClosed).toBe(false);
    stored.resolve();
    await closing;
    expect(bench.writer.services).toEqual(["api"]);
    expect(bench.events).toEqual([]);
  });

  it("logs lost profiles", async () => {
    const bench = testBench({ limits: { asyncIngest: true } });
    bench.writer.fail(new UnavailableError("no"));
    await pushAll(bench, [pushedCpu("api")]);
    await bench.sender[Symbol.asyncDispose]();
    expect(bench.events).toMatchObject([{ level: "error", message: "acknowledged profiles were lost" }]);
  });

  it("still returns client errors", async () => {
    const bench = testBench({ limits: { asyncIngest: true } });
    await expect(pushAll(bench, [pushedNameless("api")])).rejects.toMatchObject({
      code: Code.InvalidArgument,
    });
  });
});

describe("metrics of pushes", () => {
  it("count the requests to each writer, including retried ones", async () => {
    const writers = [new FakeWriter(), new FakeWriter()];
    writers[0]!.fail(new UnavailableError("no"));
    const bench = testBench({ writers, shards: { api: 3 } });
    await pushAll(bench, [pushedCpu("api")]);
    const series = (addr: string): string =>
      `segment_writer_client_sent_bytes_count{shard="3",tenant="acme",addr="${addr}"}`;
    expect(await bench.metric(series("w-0:9095"))).toBe(1);
    expect(await bench.metric(series("w-1:9095"))).toBe(1);
  });

  it("count profiles by the library that recorded them, with a limited number of names", async () => {
    const bench = testBench();
    const profiles = Array.from({ length: 21 }, (_, index): PushedProfile => {
      const profile = pushedCpu("api");
      return {
        ...profile,
        labels: [...profile.labels, { name: "otel.scope.name", value: `scope-${index}` }],
      };
    });
    await pushAll(bench, profiles);
    await bench.distributor.push("other-tenant", profiles.slice(-1), signal);
    const series = (tenant: string, name: string, version = ""): string =>
      `distributor_profiles_received_total{tenant="${tenant}",scope_name="${name}",scope_version="${version}"}`;
    expect(await bench.metric(series("acme", "scope-0"))).toBe(1);
    expect(await bench.metric(series("acme", "scope-20"))).toBeUndefined();
    expect(await bench.metric(series("acme", "other", "other"))).toBe(1);
    expect(await bench.metric(series("other-tenant", "scope-20"))).toBe(1);
  });

  it("count defects of profiles that are stored nevertheless", async () => {
    const bench = testBench();
    const labels = { sql: "x".repeat(4900) };
    await pushAll(bench, [pushedCpu("api", { samples: [{ stack: ["main"], values: [1], labels }] })]);
    expect(bench.writer.services).toEqual(["api"]);
    const series = 'distributor_profile_defects_total{defect="long_label_value",tenant="acme"}';
    expect(await bench.metric(series)).toBe(1);
  });

  it("count profiles dropped by relabeling rules, which is not a failure", async () => {
    const drop = {
      source_labels: ["service_name"],
      regex: "api",
      separator: ";",
      modulus: 0,
      target_label: "",
      replacement: "$1",
    };
    const bench = testBench({ limits: { relabelRules: [{ ...drop, action: "drop" }] } });
    await pushAll(bench, [pushedCpu("api"), pushedCpu("web")]);
    expect(bench.writer.services).toEqual(["web"]);
    const series = 'discarded_samples_total{reason="dropped_by_relabel_rules",tenant="acme"}';
    expect(await bench.metric(series)).toBe(1);
  });
});
