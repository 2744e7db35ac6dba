/** The commands and the MCP tools, against a real server with a part of the demo. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";

import { STACK_FIELD, writeJfr } from "@hearth/testing";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { Tenant } from "../deletion/deletion-client.ts";
import { longPushTimeouts } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { startServer, type TestServer } from "../../ui/harness/servers.ts";
import { connectAssistant, type Assistant } from "./mcp-clients.ts";
import { pushShop, RANGE, shopSession } from "./shop.ts";
import { HEARTH, replay } from "./transcript.ts";

const TIMEOUT_MS = 300_000;

const folder = temporaryFolder("cli");
let server: TestServer;

beforeAll(async () => {
  // The shop's last profiles reach beyond the commands' range. For a minute after its end, they
  // would count whole, and the output would depend on how fast the test runs.
  const clockUnixMs = Date.parse(RANGE.to) + 2 * 60_000;
  server = await startServer(
    [...longPushTimeouts, "-querier.max-query-length=1d", "-query-frontend.change-check-interval=0"],
    { clockUnixMs },
  );
  await pushShop(server.url);
}, TIMEOUT_MS);

afterAll(async () => {
  await server[Symbol.asyncDispose]();
  folder.remove();
});

describe("the commands", () => {
  it(
    "print the golden output",
    async () => {
      await using session = await shopSession(server.url, folder.path);
      const { got, want } = await replay("server", session);
      expect(got).toBe(want);
    },
    TIMEOUT_MS,
  );

  it.each([
    { command: "changes", says: /Cannot tell whether memory leaks/u },
    { command: "changes jvm", says: /Cannot tell whether memory leaks/u },
    { command: "diff jvm jvm", says: /Cannot tell whether memory leaks/u },
    { command: "check jvm jvm", says: /^Cannot tell\. The profiler reports too little/u },
  ])(
    "never rule out a leak from Java's live objects: $command",
    async ({ command, says }) => {
      const types = { "profiler.LiveObject": `${STACK_FIELD} allocationSize:long` };
      await ingest(
        "jvm",
        writeJfr({ types, events: [["profiler.LiveObject", 2, 1024]] }),
        "2026-03-10T18:50:00Z",
      );
      const args = [
        ...HEARTH.slice(1),
        ...command.split(" "),
        "--type",
        "inuse",
        "--from",
        RANGE.from,
        "--to",
        RANGE.to,
        "--url",
        server.url,
      ];
      const child = spawn(HEARTH[0]!, args, { stdio: ["ignore", "pipe", "inherit"] });
      const output = (await child.stdout.toArray()).join("");
      expect(output).toMatch(says);
      expect(output).toContain("PYROSCOPE_UPLOAD_INTERVAL");
    },
    TIMEOUT_MS,
  );

  it("follow arrivals until they are stopped", async () => {
    const args = [...HEARTH.slice(1), "arrivals", "late", "--follow", "--json", "--url", server.url];
    await ingest("late", "main;first 1");
    const child = spawn(HEARTH[0]!, args, { stdio: ["ignore", "pipe", "inherit"] });
    const next = async (): Promise<unknown> => JSON.parse(String((await once(child.stdout, "data"))[0]));
    expect(await next()).toMatchObject({ serviceName: "late", outcome: "ARRIVAL_OUTCOME_ACCEPTED" });
    const [second] = await Promise.all([next(), ingest("late", "<html>")]);
    expect(second).toMatchObject({ outcome: "ARRIVAL_OUTCOME_REJECTED" });
    child.kill("SIGINT");
    expect(await once(child, "exit")).toEqual([0, null]);
  });
});

describe.each([
  { generation: "current", transport: "http" },
  { generation: "current", transport: "stdio" },
  { generation: "1.x", transport: "http" },
  { generation: "1.x", transport: "stdio" },
] as const)("the $generation MCP client over $transport", (options) => {
  it("finds the slow line in three calls and 6 KB, and reads files only over stdio", async () => {
    await using assistant = await connectAssistant(server.url, options);
    const readOnly = { annotations: { readOnlyHint: true } };
    expect(await assistant.listTools()).toMatchObject(Array.from({ length: 8 }, () => readOnly));
    const services = (await assistant.call("list_services", RANGE)).text;
    const service = /^"(.*?)" .*slower/mu.exec(services)![1];
    const explanation = (await assistant.call("explain_service", { service, ...RANGE })).text;
    const name = /`(.*?)`/u.exec(explanation)![1];
    const detail = (await assistant.call("function_detail", { service, function: name, ...RANGE })).text;
    expect(name).toBe("shop/checkout/internal/promo.(*Rule).Matches");
    expect([explanation, detail]).toEqual([
      expect.stringContaining("rule.go:132"),
      expect.stringContaining("rule.go:132"),
    ]);
    expect(Buffer.byteLength(services + explanation + detail)).toBeLessThanOrEqual(6000);

    const file = await assistant.call("top_functions", {
      service: join(import.meta.dirname, "runs", "go-audit.pprof"),
    });
    expect([file.isError, file.text.includes("Audit")]).toEqual(
      options.transport === "stdio" ? [false, true] : [true, false],
    );
  });
});

describe("the MCP tools", () => {
  let assistant: Assistant;
  beforeAll(async () => {
    assistant = await connectAssistant(server.url, { generation: "current", transport: "http" });
  });
  afterAll(async () => await assistant[Symbol.asyncDispose]());

  it.each([
    ["explain_service", { service: "payments" }, /Memory held by `.*Remember` has kept growing/u],
    ["compare", { service: "checkout" }, /2\.14\.0 needs about \d+% more CPU/u],
    ["compare", { service: "checkout", a: "2.13.2", b: "2.14.0" }, /Matches` → `regexp\.MustCompile`/u],
    [
      "compare",
      { service: "cart", from: "2026-03-10T18:00Z", a_from: "2026-03-10T17:00Z" },
      /17:00 to 18:00.*\n.*18:00 to 19:00/u,
    ],
    ["break_down", { service: "checkout", label: "version" }, /cores \| "2\.14\.0"/u],
    [
      "top_functions",
      { service: "checkout", search: "regexp", list: "total", limit: 1 },
      /\(\d+ more functions\)/u,
    ],
    [
      "top_functions",
      { service: "cart", selector: 'regoin!="eu"' },
      /^Warning: there is no label "regoin" .*"region"/u,
    ],
    ["list_services", { selector: 'regoin!="eu"' }, /^Warning: there is no label "regoin" .*"region"/u],
    [
      "top_functions",
      { search: "(*Rule).Matches|^nothing$" },
      /vs\. previous 3 h.*\n.* \| \+[\d.]+ cores \+\d+% \| `.*Matches` \| "checkout"\n/u,
    ],
    [
      "top_functions",
      { list: "libraries", from: "2026-03-10T10:00Z" },
      /CPU of all services.*no earlier data/su,
    ],
    ["top_functions", { type: "inuse" }, /Live heap of all services: [\d.]+ MB.*Remember/su],
    ["ingest_status", { service: "cart" }, /"cart" \| .* ago \| accepted/u],
  ])("responds to %s for %j, with its time range and a link", async (name, input, want) => {
    const { text } = await assistant.call(name, name === "ingest_status" ? input : { ...RANGE, ...input });
    expect(text).toMatch(want);
    expect(text).toMatch(new RegExp(`2026-03-10 \\d\\d:\\d\\d to .*\\nUI: ${server.url}/`, "su"));
  });

  it.each([
    ["explain_service", { service: "checkuot" }, 'did you mean "checkout"?'],
    ["function_detail", { service: "checkout", function: "Matchez" }, 'did you mean "Matches"'],
    ["break_down", { service: "checkout", label: "regoin" }, 'did you mean "region"?'],
    ["top_functions", { service: "checkout", selector: 'regoin="eu"' }, 'did you mean "region"?'],
    ["list_services", { selector: 'region="eu-wset-1"' }, 'did you mean "eu-west-1"?'],
    ["top_functions", { service: "checkout", selector: 'pod=~"*a"' }, "write .* for any text"],
    ["top_functions", { service: "checkout", from: "yesterday" }, "is not a time"],
    ["top_functions", { service: "checkout", from: "2026-03-01T00:00Z" }, "max_query_length"],
    ["top_functions", { service: "checkout", version: "2.14.0" }, "version"],
  ])("rejects %s for %j", async (name, input, want) => {
    expect(await assistant.call(name, { ...RANGE, ...input })).toEqual({
      isError: true,
      text: expect.stringContaining(want),
    });
  });

  it("ranks the calls of a selector without a service", async () => {
    const { text } = await assistant.call("top_functions", { ...RANGE, selector: '{version="2.14.0"}' });
    expect(text).toContain("Matches` → `regexp");
  });

  it("quotes the note of an accepted finding", async () => {
    const tenant = new Tenant(server.url, "anonymous");
    const release = { serviceName: "payments", version: "5.5.0" };
    await tenant.call("hearth.v1.AnalysisService/AcceptRelease", { ...release, note: 'A "cache".' });
    const { text } = await assistant.call("explain_service", { service: "payments", ...RANGE });
    await tenant.call("hearth.v1.AnalysisService/UndoAcceptance", release);
    expect(text).toMatch(/has kept growing.*\n"Accepted: A \\"cache\\"\."\n.*No other regression/su);
  });

  it("keeps hostile names short, quoted and printable", async () => {
    const stacks = Array.from({ length: 60 }, (_, i) => `main;\u001B[2J\`${"界".repeat(2000)}${i} ${i + 1}`);
    await ingest("hostile", stacks.join("\n"));
    const { text } = await assistant.call("top_functions", { service: "hostile", list: "self", limit: 50 });
    expect(Buffer.byteLength(text)).toBeLessThanOrEqual(4000);
    expect(text).toMatch(/\| `\[2J'界+…界+59`\n.*more functions\)\nUI: /su);
  });

  it.each([
    { name: "a batch", body: "[]", status: 400 },
    { name: "a large body", body: " ".repeat(70_000), status: 400 },
    { name: "a page of another site", body: "{}", headers: { origin: "https://evil.example" }, status: 403 },
  ])("rejects $name", async ({ body, headers, status }) => {
    const request = { method: "POST", body, headers: { "content-type": "application/json", ...headers } };
    expect((await fetch(`${server.url}/mcp`, request)).status).toBe(status);
  });
});

async function ingest(name: string, body: string | Uint8Array, from = "now-1m"): Promise<void> {
  await (await fetch(`${server.url}/ingest?name=${name}&from=${from}`, { method: "POST", body })).text();
}
