import { once } from "node:events";
import { connect, constants } from "node:http2";
import { fromBinary } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import { defaultsOf } from "@hearth/config";
import { limitsSettings } from "@hearth/limits";
import { fixedLimits } from "@hearth/limits/testing";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { ListDebuginfoResponseSchema } from "@hearth/proto/debuginfo/v1alpha1";
import { requestMetrics } from "@hearth/rpc";
import { seededRandom, systemClock } from "@hearth/runtime";
import { createServer, defaultLimits, HealthStatus } from "@hearth/server";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { DebugInfoStore } from "@hearth/tenant-store/debug-files";
import { buildElf, ManualClock } from "@hearth/testing";

import { debugInfoSettings, type DebugInfoSettings } from "../src/receive/config.ts";
import { DebugInfoReceiver } from "../src/receive/service.ts";

const PATH = "/debuginfo.v1alpha1.DebuginfoService";
const ELF = buildElf({ buildId: "abcd" });
const LARGE = buildElf({ buildId: "abcd", noteOffset: 5 << 20 });
const ACME = { "x-scope-orgid": "acme" };
const { signal } = new AbortController();

async function start(settings: Partial<DebugInfoSettings> = {}) {
  const clock = new ManualClock();
  const bucket = new MemoryObjectStore({ clock });
  const shared = { registry: new MetricRegistry(), logger: noopLogger };
  const store = new DebugInfoStore({
    clock,
    random: seededRandom(1),
    tenantDeletions: { tenantDeletedMs: async () => 0 },
    openObjectStore: async () => bucket,
  });
  const limits = fixedLimits({ ...defaultsOf(limitsSettings), debugInfoRateMb: 1, debugInfoBurstSizeMb: 4 });
  const receiver = new DebugInfoReceiver(
    { ...defaultsOf(debugInfoSettings), ...settings },
    { ...shared, clock, store, limits },
  );
  const server = createServer(
    {
      host: "127.0.0.1",
      port: 0,
      pathPrefix: "",
      limits: defaultLimits,
      readMaxBytes: 1024,
      maxCallMs: 60_000,
      gracefulShutdownTimeoutMs: 0,
    },
    {
      ...shared,
      clock: systemClock,
      callers: { multitenancyEnabled: true },
      metrics: requestMetrics(shared.registry),
      health: new HealthStatus(),
      services: receiver.services,
      routes: [(app) => receiver.registerRoutes(app)],
    },
  );
  await server.listen();
  const url = `http://127.0.0.1:${server.port}`;
  const post = (method: string, init: RequestInit) =>
    fetch(`${url}${PATH}/${method}`, { method: "POST", duplex: "half", headers: ACME, ...init });
  const call = async (method: string, message: object = { gnuBuildId: "abcd" }, tenant = "acme") => {
    const headers = { "content-type": "application/json", "x-scope-orgid": tenant };
    return (await post(method, { headers, body: JSON.stringify(message) })).json();
  };
  const offer = (gnuBuildId = "ABCD", tenant = "acme") =>
    call("ShouldInitiateUpload", { file: { gnuBuildId, name: "shop", type: 1 } }, tenant);
  const upload = async (bytes: Buffer<ArrayBuffer>) => {
    const response = await post("Upload/abcd", { body: new Blob([bytes]).stream() });
    return `${response.status} ${await response.text()}`.trim();
  };
  /** Sends a file over HTTP/2 without ending the request, and waits until it occupies a slot. */
  const stall = async (abort = signal) => {
    const session = connect(url).on("error", () => undefined);
    const stream = session.request(
      { ":method": "POST", ":path": `${PATH}/Upload/abcd`, ...ACME },
      { signal: abort },
    );
    stream.on("error", () => undefined).write(ELF);
    while (clock.sleeperCount === 0) await call("ListDebuginfo");
    return stream;
  };
  return {
    clock,
    bucket,
    receiver,
    post,
    call,
    offer,
    upload,
    stall,
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

describe("debuginfo.v1alpha1", () => {
  it("lets nobody take over a long upload if there is no timeout", async () => {
    await using api = await start({ uploadTimeoutMs: 0 });
    await api.offer();
    await api.clock.advance(3_600_000);
    expect(await api.offer()).toEqual({ reason: expect.stringContaining("not stale yet") });
  });

  it("takes a file through all states, with the reason that Alloy recognizes", async () => {
    await using api = await start();
    expect(await api.upload(ELF)).toMatch(/^412 .*call ShouldInitiateUpload/u);
    expect(await api.call("UploadFinished")).toMatchObject({ code: "not_found" });
    expect(await api.offer()).toMatchObject({ shouldInitiateUpload: true });
    expect(await api.offer()).toEqual({
      reason: "A previous upload is still in-progress and not stale yet (only stale uploads can be retried).",
    });
    expect(await api.upload(Buffer.from("MZ"))).toMatch(/^400 .*not an ELF file/u);
    expect(await api.upload(ELF)).toBe("200");
    expect(await api.call("UploadFinished")).toEqual({});
    expect(await api.upload(ELF)).toMatch(/^412 .*already finished/u);
    await api.offer("ff");
    const object = [{ file: { gnuBuildId: "abcd", name: "shop" } }, { file: { gnuBuildId: "ff" } }];
    expect(await api.call("ListDebuginfo")).toMatchObject({
      object: [{ ...object[0], state: "STATE_UPLOADED", sizeBytes: String(ELF.length) }, object[1]],
    });
    const binary = await api.post("ListDebuginfo", {
      headers: { ...ACME, "content-type": "application/proto" },
    });
    expect(fromBinary(ListDebuginfoResponseSchema, new Uint8Array(await binary.arrayBuffer()))).toMatchObject(
      { object },
    );
    expect(await api.call("ListDebuginfo", {}, "other")).toEqual({});
    const repeated = await api.post("ShouldInitiateUpload", {
      headers: { ...ACME, "content-type": "application/json" },
      body: JSON.stringify({ file: { gnuBuildId: "abcd", name: "shop", type: 1 } }),
    });
    expect(repeated.headers.get("x-hearth-file-exists")).toBe("true");
    await api.call("DeleteDebuginfo");
    expect(await api.offer()).toMatchObject({ shouldInitiateUpload: true });
    expect(await api.offer("../x")).toMatchObject({ code: "invalid_argument" });
  });

  it("can be disabled, with the reason that profilecli recognizes", async () => {
    await using api = await start({ enabled: false });
    expect(await api.offer()).toEqual({ reason: "DebugInfo upload disabled" });
    expect(await api.upload(ELF)).toMatch(/^412 .*disabled/u);
  });

  it("limits the size of a body of unknown length", async () => {
    await using api = await start({ maxUploadBytes: ELF.length });
    await api.offer();
    expect(await api.upload(LARGE)).toMatch(/^413 .*max-upload-size/u);
    expect(await api.upload(ELF)).toBe("200");
  });

  it("accepts a file beyond the burst size, and then makes its tenant wait", async () => {
    await using api = await start();
    await api.offer();
    expect(await api.upload(LARGE)).toBe("200");
    expect(await api.upload(ELF)).toMatch(/^429 .*retry in 2 s/u);
    expect(await api.offer("ff")).toMatchObject({ code: "resource_exhausted" });
    await api.clock.advance(2000);
    expect(await api.offer("ff")).toMatchObject({ shouldInitiateUpload: true });
  });

  it("leaves slots for other tenants, and frees that of a stalled upload", async () => {
    await using api = await start({ maxConcurrentUploads: 2, uploadTimeoutMs: 1000 });
    await api.offer();
    const response = once(await api.stall(), "response");
    expect(await api.upload(ELF)).toMatch(/^429 .*max-concurrent-uploads/u);
    expect(await api.offer("ff", "other")).toMatchObject({ shouldInitiateUpload: true });
    await api.clock.advance(1000);
    expect((await response)[0]).toMatchObject({ [constants.HTTP2_HEADER_STATUS]: 504 });
    expect(await api.upload(ELF)).toBe("200");
  });

  it("does not mistake a reset stream for the end of the file", async () => {
    await using api = await start();
    await api.offer();
    const abort = new AbortController();
    await api.stall(abort.signal);
    abort.abort();
    while (api.clock.sleeperCount > 0) await api.call("ListDebuginfo");
    expect(await api.call("UploadFinished")).toMatchObject({ code: "failed_precondition" });
  });

  it("marks a binary in use once a day", async () => {
    await using api = await start();
    await api.offer();
    await api.upload(ELF);
    await api.call("UploadFinished");
    const marks = new Set<number>();
    for (let hour = 0; hour < 30; hour++) {
      api.receiver.noteBinaries("acme", ["ff", "go/id", "ABCD"]);
      await api.clock.advance(0);
      await api.clock.advance(3_600_000);
      marks.add((await api.bucket.head("debug-info/acme/abcd/used", signal)).modifiedUnixMs);
    }
    expect(marks.size).toBe(2);
  });
});
