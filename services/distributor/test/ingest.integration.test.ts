/**
 * Tests the `/ingest` endpoint the way SDKs use it, covering query parameters, request bodies,
 * multipart forms and responses.
 */
import { gzipSync } from "node:zlib";
import { describe, expect, it } from "@jest/globals";
import { InternalError } from "@hearth/errors";
import { buildPprof } from "@hearth/testing";

import { cpuSketch, NOW_MS, testBench, type Setup } from "./support/fakes.ts";
import { form, pprof, storedLabels, upload, type Part, type Upload } from "./support/upload.ts";

describe("a pprof profile in the body of /ingest", () => {
  it.each([
    { name: "plain", body: pprof, headers: {} },
    { name: "compressed", body: gzipSync(pprof), headers: {} },
    { name: "compressed by HTTP", body: gzipSync(pprof), headers: { "content-encoding": "gzip" } },
    {
      name: "compressed by HTTP, with the old name of the encoding",
      body: gzipSync(pprof),
      headers: { "content-encoding": "x-gzip" },
    },
    {
      name: "compressed by its sender and by HTTP",
      body: gzipSync(gzipSync(pprof)),
      headers: { "content-encoding": "gzip" },
    },
    { name: "with the content type of JSON", body: pprof, headers: { "content-type": "application/json" } },
    { name: "with the content type of text", body: pprof, headers: { "content-type": "text/plain" } },
  ])("is stored: $name", async ({ body, headers }) => {
    const bench = testBench();
    const response = await upload(bench, { body, headers });
    expect(response).toMatchObject({ statusCode: 200, body: "" });
    expect(bench.writer.columns[0]?.rows.count).toBe(1);
  });

  it("gets its labels from the parameters and the sample types", async () => {
    const bench = testBench();
    await upload(bench, { query: { name: "my.app{pod=a,__name__=x,__session_id__=1}", spyName: "gospy" } });
    expect(storedLabels(bench)).toMatchObject({
      __name__: "process_cpu",
      service_name: "my.app",
      pod: "a",
      pyroscope_spy: "gospy",
      __profile_type__: "process_cpu:cpu:nanoseconds:cpu:nanoseconds",
    });
    expect(storedLabels(bench)).not.toHaveProperty("__session_id__");
  });

  it("belongs to the service that a tag names", async () => {
    const bench = testBench();
    await upload(bench, { query: { name: "app{service_name=shop}" } });
    expect(bench.writer.services).toEqual(["shop"]);
  });

  it("gets the time of the request if it has none", async () => {
    const bench = testBench();
    const body = buildPprof({ ...cpuSketch, timeNanos: 0n });
    await upload(bench, { body, query: { from: String(NOW_MS / 1000 - 60) } });
    expect(bench.writer.columns[0]?.rows.timeMs[0]).toBe(NOW_MS - 60_000);
  });

  it("may be sent to /pyroscope/ingest", async () => {
    const bench = testBench();
    expect(await upload(bench, { path: "/pyroscope/ingest" })).toMatchObject({ statusCode: 200 });
    expect(bench.writer.requests).toHaveLength(1);
  });

  it("is rejected if the body is empty", async () => {
    const bench = testBench();
    const response = await upload(bench, { body: "" });
    expect(response.statusCode).toBe(400);
    expect(response.json()).toMatchObject({
      code: "invalid_argument",
      message: "profile: body is empty, but format=pprof requires a profile",
    });
    expect(bench.writer.requests).toEqual([]);
  });

  it("is not needed if the format is text: an empty body means no stacks", async () => {
    const bench = testBench();
    expect(await upload(bench, { body: "", query: { format: "groups" } })).toMatchObject({ statusCode: 200 });
    expect(bench.writer.requests).toEqual([]);
  });
});

describe("a pprof profile in a form", () => {
  const config = (displayName: string): Part => ({
    name: "sample_type_config",
    content: JSON.stringify({ cpu: { units: "x", "display-name": displayName } }),
  });

  it.each([
    { name: "without format", query: { format: "" } },
    { name: "with format=pprof", query: { format: "pprof" } },
  ])("is stored, $name", async ({ query }) => {
    const bench = testBench();
    const sent = form([{ name: "profile", content: gzipSync(pprof) }]);
    expect(await upload(bench, { ...sent, query })).toMatchObject({ statusCode: 200 });
    expect(bench.writer.columns[0]?.rows.count).toBe(1);
  });

  it("gets its name from the configuration of sample types", async () => {
    const bench = testBench();
    await upload(bench, form([{ name: "profile", content: pprof }, config("alloc_space")]));
    expect(storedLabels(bench)).toMatchObject({ __name__: "memory" });
  });

  it("is stored if the part prev_profile is empty", async () => {
    const sent = form([
      { name: "profile", content: pprof },
      { name: "prev_profile", content: "" },
    ]);
    expect(await upload(testBench(), sent)).toMatchObject({ statusCode: 200 });
  });

  it.each([
    {
      name: "without the part profile",
      parts: [config("cpu")],
      want: "profile: part is missing or empty",
      status: 400,
    },
    {
      name: "with an empty part profile",
      parts: [{ name: "profile", content: "" }],
      want: "profile: part is missing or empty",
      status: 400,
    },
    {
      name: "with two profiles, one of which would be lost",
      parts: [
        { name: "profile", content: pprof },
        { name: "profile", content: pprof },
      ],
      want: "form has several parts named profile",
      status: 400,
    },
    {
      name: "with a previous profile",
      parts: [
        { name: "profile", content: pprof },
        { name: "prev_profile", content: pprof },
      ],
      want: "prev_profile: cumulative profiles are not supported",
      status: 422,
    },
    {
      name: "with an invalid configuration",
      parts: [
        { name: "profile", content: pprof },
        { name: "sample_type_config", content: '{"cpu":' },
      ],
      want: "sample_type_config: not JSON",
      status: 422,
    },
    {
      name: "with a list as configuration",
      parts: [
        { name: "profile", content: pprof },
        { name: "sample_type_config", content: "[]" },
      ],
      want: "sample_type_config: expected a JSON object with sample types as keys",
      status: 422,
    },
    {
      name: "with a configuration that is not an object",
      parts: [
        { name: "profile", content: pprof },
        { name: "sample_type_config", content: '{"cpu":1}' },
      ],
      want: "sample_type_config: expected an object: sample_type=cpu",
      status: 422,
    },
    {
      name: "with a body in another format",
      parts: [{ name: "profile", content: "no profile" }],
      want: 'expected a pprof profile, but the body looks like text that begins with "no profile"',
      status: 422,
    },
  ])("is rejected $name", async ({ parts, want, status }) => {
    const bench = testBench();
    const response = await upload(bench, form(parts));
    expect(response.statusCode).toBe(status);
    expect(response.json()).toMatchObject({
      code: status === 400 ? "invalid_argument" : "unknown",
      message: expect.stringContaining(want),
    });
    expect(bench.writer.requests).toEqual([]);
  });

  it("is rejected if the form is invalid", async () => {
    const sent = { body: "nothing", headers: { "content-type": "multipart/form-data; boundary=x" } };
    expect(await upload(testBench(), sent)).toMatchObject({ statusCode: 400 });
    const unbounded = { body: "nothing", headers: { "content-type": "multipart/form-data" } };
    expect(await upload(testBench(), unbounded)).toMatchObject({ statusCode: 400 });
  });
});

describe("/ingest responds", () => {
  it.each<{ name: string; setup?: Setup; sent: Upload; status: number; code: string; message: string }>([
    {
      name: "an invalid name",
      sent: { query: { name: "a b" } },
      status: 400,
      code: "invalid_argument",
      message: "name: invalid service name",
    },
    {
      name: "an invalid time",
      sent: { query: { from: "yesterday" } },
      status: 400,
      code: "invalid_argument",
      message: "from: not a time: yesterday",
    },
    {
      name: "too many labels",
      setup: { limits: { maxLabelNamesPerSeries: 3 } },
      sent: {},
      status: 400,
      code: "invalid_argument",
      message: "has 4 label names; limit 3",
    },
    {
      name: "an unsupported encoding",
      sent: { headers: { "content-encoding": "br" } },
      status: 400,
      code: "invalid_argument",
      message: "content-encoding is not supported: br",
    },
    {
      name: "a body without the announced encoding",
      sent: { headers: { "content-encoding": "gzip" } },
      status: 400,
      code: "invalid_argument",
      message: "body is not gzip data",
    },
    {
      name: "a body that is too large after HTTP decompression",
      setup: { limits: { maxProfileSizeBytes: 1000, ingestionRateMb: 0 } },
      sent: { headers: { "content-encoding": "gzip" }, body: gzipSync(Buffer.alloc(1001)) },
      status: 400,
      code: "invalid_argument",
      message: "max_profile_size_bytes, limit: 1000",
    },
    {
      name: "a missing tenant, before any other error",
      sent: { tenant: "", query: { name: "a b" } },
      status: 401,
      code: "unauthenticated",
      message: "no org id",
    },
    {
      name: "two tenants",
      sent: { tenant: "one|two" },
      status: 401,
      code: "unauthenticated",
      message: "multiple org IDs present",
    },
    {
      name: "a body above the tenant's limit",
      setup: { limits: { ingestionBodyLimitMb: 0.0001 } },
      sent: { body: "x".repeat(200) },
      status: 413,
      code: "resource_exhausted",
      message: "request body too large: limit_bytes=104",
    },
    {
      name: "a form above the tenant's limit",
      setup: { limits: { ingestionBodyLimitMb: 0.0001 } },
      sent: form([{ name: "profile", content: "x".repeat(200) }]),
      status: 413,
      code: "resource_exhausted",
      message: "limit_bytes=104",
    },
  ])("to $name with $status", async ({ setup, sent, status, code, message }) => {
    const bench = testBench(setup);
    const response = await upload(bench, sent);
    expect(response.statusCode).toBe(status);
    expect(response.headers["x-content-type-options"]).toBe("nosniff");
    expect(response.json()).toMatchObject({ code, message: expect.stringContaining(message) });
    expect(bench.writer.requests).toEqual([]);
  });

  it("to failing writers with 503 and Retry-After, so that agents keep their data", async () => {
    const bench = testBench();
    bench.writer.fail(new InternalError("disk"));
    const response = await upload(bench, {});
    expect(response.statusCode).toBe(503);
    expect(response.headers["retry-after"]).toBe("1");
    expect(response.json()).toMatchObject({ code: "unavailable" });
  });
});
