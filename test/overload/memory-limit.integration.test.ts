import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, it } from "@jest/globals";
import { connectAssistant } from "../integration/cli/mcp-clients.ts";
import { longPushTimeouts, ServerProcess } from "../support/server-process.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

const TIMEOUT_MS = 240_000;
const folder = temporaryFolder("memory-limit");
/** The quota has room for one service. The memory limiter stays out of the way with this limit. */
const flags = [...longPushTimeouts, "-memory-limit=1GiB", "-validation.max-index-bytes-per-tenant=3500"];
let server: ServerProcess;

beforeAll(async () => {
  server = await ServerProcess.start({ dir: folder.path, flags });
}, TIMEOUT_MS);

afterAll(async () => {
  await server[Symbol.asyncDispose]();
  folder.remove();
}, TIMEOUT_MS);

async function ingest(name: string, format = "folded", body = "main;work 7"): Promise<string> {
  const response = await fetch(`${server.url}/ingest?name=${name}&format=${format}`, {
    method: "POST",
    body,
  });
  return `${response.status} ${await response.text()}`;
}

it(
  "scales the limit for JSON in worker threads",
  async () => {
    expect(await ingest("shop", "cpuprofile", "[".repeat(2 ** 21))).toContain(
      "limit=134217728 bytes (follows -memory-limit)",
    );
  },
  TIMEOUT_MS,
);

it(
  "rejects new services once a tenant's part of the index is full, and suggests the known ones",
  async () => {
    expect(await ingest("shop")).toMatch(/^200/u);
    expect(await ingest("cart")).toMatch(/^429.*part of the index is full/su);
    expect(await ingest("shop")).toMatch(/^200/u);
    await using assistant = await connectAssistant(server.url, { generation: "current", transport: "http" });
    const { text } = await assistant.call("top_functions", { service: "shob" });
    expect(text).toContain("did you mean");
  },
  TIMEOUT_MS,
);

it(
  "rejects a deletion that would take much memory",
  async () => {
    const selector = `{${["a", "b", "c"].map((name) => `${name}="${"x".repeat(4000)}"`).join()}}`;
    const response = await fetch(`${server.url}/hearth.deletion.v1.ProfileDeletionService/DeleteProfiles`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ selector, dryRun: true }),
    });
    expect(await response.text()).toContain("limit=8192");
  },
  TIMEOUT_MS,
);

it(
  "rejects an upload that can never fit into memory, before it costs a thread",
  async () => {
    const dir = join(folder.path, "generous");
    await using generous = await ServerProcess.start({
      dir,
      flags: [...longPushTimeouts, "-memory-limit=1GiB", `-validation.max-recording-size-bytes=${2 ** 30}`],
    });
    // Only the trailer is large, so the test needs no memory, and decompressing would give a 422.
    const body = gzipSync(randomBytes(2 ** 20));
    body.writeUInt32LE(950 * 2 ** 20, body.length - 4);
    const response = await fetch(`${generous.url}/ingest?name=shop&format=jfr`, { method: "POST", body });
    expect(`${response.status} ${await response.text()}`).toMatch(
      /^4\d\d(?!.*retry).*needs more memory.*predicted_bytes=/su,
    );
  },
  TIMEOUT_MS,
);
