/** Builds the release, and uses it as a user would, outside the repository. */
import { createHash } from "node:crypto";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { fixtureFile, FIXTURES } from "@hearth/elf/testing";
import { systemClock } from "@hearth/runtime";
import { buildPprof, S3TestServer } from "@hearth/testing";

import { COMMANDS } from "../../../cli/src/command-table.ts";
import { connectAssistant } from "../../integration/cli/mcp-clients.ts";
import { shopSession } from "../../integration/cli/shop.ts";
import { FILE_MASKS, replay } from "../../integration/cli/transcript.ts";
import { runProgram } from "../../support/commands.ts";
import { longPushTimeouts, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { pushNative, uploadDebugInfo } from "../../support/native-binaries.ts";
import { waitUntil } from "../../support/wait-until.ts";
import { launchChromium } from "../../ui/harness/chromium.ts";
import { buildRelease, Installation, ROOT, VERSION } from "./installation.ts";

const TIMEOUT_MS = 600_000;
const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";

const folder = temporaryFolder("package");
const release = join(folder.path, "release");
let tarball: string;
const user = new Installation(join(folder.path, "node-24"), 24);
/** There is one user for each supported version of Node. */
const users = [user, new Installation(join(folder.path, "node-26"), 26)];
beforeAll(async () => {
  tarball = await buildRelease(release);
  await Promise.all(users.map((each) => each.install(tarball)));
}, TIMEOUT_MS);
afterAll(() => folder.remove());

describe("the tarball", () => {
  it("depends only on exact versions of the packages that cannot be bundled", () => {
    const exact = expect.stringMatching(/^\d+\.\d+\.\d+$/u);
    const manifest = JSON.parse(installedText("package.json")) as { dependencies: unknown };
    expect(manifest.dependencies).toEqual({
      "classic-level": exact,
      "gecko-profiler-demangle": exact,
      koffi: exact,
    });
    const packages = readdirSync(user.path("app", "node_modules"));
    expect(packages.filter((name) => /esbuild|typescript|@hearth/u.test(name))).toEqual([]);
  });

  it.each([
    { file: "LICENSE", has: /Apache License/u },
    { file: "NOTICE", has: /Archivo/u },
    { file: "ui/LICENSE.archivo", has: /Open Font License/u },
    { file: "THIRD-PARTY-LICENSES", has: /^fastify [\d.]+, licensed under MIT\n\nMIT License/mu },
    { file: "THIRD-PARTY-LICENSES", has: /^preact [\d.]+, licensed under MIT\n\nThe MIT License/mu },
    { file: "THIRD-PARTY-LICENSES", has: /^@bufbuild\/protobuf [^=]*Copyright 2008 Google/mu },
  ])("has $has in $file", ({ file, has }) => {
    expect(installedText(file)).toMatch(has);
  });

  it.each(users)("can load all code on Node $nodeMajor, including the cloud clients", async (user) => {
    // Other tests run the command and the threads. Only a clone runs the builder of the UI.
    const modules = readdirSync(user.installed("dist")).filter(
      (name) => !/^(?:start\.js|thread-|build-)/u.test(name),
    );
    const imports = modules.flatMap((name) => ["--import", user.installed("dist", name)]);
    expect(modules).toContainEqual(expect.stringMatching(/^azure-client-/u));
    expect(await user.run("node", [...imports, "--print", "'loaded'"])).toBe("loaded\n");
  });

  it("gets credentials for S3 from the AWS SDK, which loads its providers on demand", async () => {
    await using s3 = await S3TestServer.start();
    const role = {
      AccessKeyId: "role",
      SecretAccessKey: "secret",
      Token: "token",
      Expiration: "2999-01-01T00:00:00Z",
    };
    s3.accounts.set("role", { secretAccessKey: "secret", sessionToken: "token" });
    await using agent = createServer((_, response) => response.end(JSON.stringify(role)));
    await once(agent.listen(0, "127.0.0.1"), "listening");
    const { port } = agent.address() as AddressInfo;
    const flags = s3.flags.filter((flag) => !flag.includes("access-key"));
    const env = { AWS_CONTAINER_CREDENTIALS_FULL_URI: `http://127.0.0.1:${port}` };
    expect(await user.run(user.program, ["storage", "check", ...flags], env)).toContain(
      "can use this bucket",
    );
  });

  it("recommends commands that work, and keeps its cache in the user's folder", async () => {
    expect(await user.run(user.program, ["help"])).toContain(`  ${user.program} top `);
    expect(existsSync(user.path("cache", "hearth"))).toBe(true);
    expect(existsSync(user.installed("node_modules", ".cache"))).toBe(false);
  });

  it("can be installed globally", async () => {
    await user.npmInstall("--global", "--prefix", user.path("global"), tarball);
    expect(await user.run("hearth", ["-version"])).toBe(`hearth, version ${VERSION}\n`);
    expect(await user.run("hearth", ["help"])).toContain("\n  hearth top ");
  });

  it("is the same when it is built again", async () => {
    const script = join(import.meta.dirname, "..", "..", "..", "scripts", "package.mjs");
    await user.run("node", [script, "--out", user.path("again")]);
    expect(digestOf(user.path("again", `hearth-${VERSION}.tgz`))).toBe(digestOf(tarball));
  });
});

describe("an installation from Git", () => {
  const fromGit = new Installation(join(folder.path, "git"));
  beforeAll(() => fromGit.install(`git+${pathToFileURL(ROOT).href}`), TIMEOUT_MS);

  it("has the files and the dependencies of the tarball", () => {
    // The names of bundles have the hashes of their content, which uncommitted changes would alter.
    const namesOf = (each: Installation): string[] =>
      readdirSync(each.path("app", "node_modules"), { recursive: true, encoding: "utf8" })
        .filter((name) => !/^hearth\/(?:(?:ui\/)?dist|docs)\/.|^\./u.test(name))
        .sort();
    expect(namesOf(fromGit)).toEqual(namesOf(user));
  });

  it("reads a profile, and serves the UI", async () => {
    const example = join(ROOT, "docs", "examples", "app.cpuprofile.gz");
    expect(await fromGit.run(fromGit.program, ["top", example])).toContain("CPU");
    const options = { program: fromGit.program, dir: fromGit.path("app"), env: fromGit.env };
    await using server = await ServerProcess.start(options);
    expect(await (await fetch(server.url, { headers: { accept: "text/html" } })).text()).toContain("<script");
  });
});

describe("the installed command", () => {
  const profile = join(import.meta.dirname, "..", "..", "integration", "cli", "runs", "go-audit.pprof");

  it.each(users)("prints the golden output in an empty folder on Node $nodeMajor", async (user) => {
    const session = {
      cwd: emptyFolder(user.path("files")),
      env: user.env,
      program: [user.program],
      masks: FILE_MASKS,
    };
    const { got, want } = await replay("files", session);
    expect(got).toBe(want);
  });

  it.each([
    { major: 22, status: 1, stderr: /^hearth: Node 24 or 26 is required.*\n$/u },
    { major: 25, status: 0, stderr: /^hearth: warning: .* is untested.*\n$/u },
    { major: 26, status: 0, stderr: /^$/u },
    { major: 28, status: 0, stderr: /^hearth: warning: .* is untested.*\n$/u },
  ])("exits with $status and prints $stderr if Node claims to be $major", ({ major, status, stderr }) => {
    const claim = `Object.defineProperty(process.versions,'node',{value:'${major}.0.0'})`;
    const env = { ...user.env, NODE_OPTIONS: `--import=data:text/javascript,${claim}` };
    for (const args of [["-version"], ["upload", "--help"]]) {
      const result = spawnSync(user.program, args, { env, encoding: "utf8" });
      expect(result).toMatchObject({ status, stderr: expect.stringMatching(stderr) });
    }
  });

  it("shows a file in a browser, and to nobody else", async () => {
    using child = spawn(user.program, ["open", profile, "--no-browser"], { env: user.env });
    const url = String((await once(child.stdout, "data"))[0]).trim();
    await using browser = await launchChromium();
    const page = await browser.newPage();
    const errors: string[] = [];
    page.on("console", (message) => void (message.type() === "error" && errors.push(message.text())));
    await page.goto(url);
    await page.getByText("orders.Audit").first().waitFor();
    expect(errors).toEqual([]);
    expect((await fetch(new URL("/content", url))).status).toBe(404);
  });

  it("has a test above or below for every command", () => {
    const golden = ["files", "installed"].map((name) =>
      join(import.meta.dirname, "..", "..", "integration", "cli", "golden", `${name}.txt`),
    );
    const lines = golden.map((path) => readFileSync(path, "utf8").match(/^\$ .*/gmu)).join();
    expect(Object.keys(COMMANDS).filter((name) => !lines.includes(`hearth ${name}`))).toEqual([
      "open",
      "serve",
      "mcp",
    ]);
  });

  it("loads none of the server's code for a client command", async () => {
    const log = user.path("client-modules");
    const env = {
      NODE_OPTIONS: `--require "${join(import.meta.dirname, "record-modules.cjs")}"`,
      LOADED_MODULES_FILE: log,
    };
    const withSettings = new Set([
      "serve",
      "storage check",
      "storage verify",
      "storage migrate",
      "rebuild-index",
    ]);
    for (const name of Object.keys(COMMANDS).filter((each) => !withSettings.has(each)))
      await user.run(user.program, [...name.split(" "), "--help"], env);
    const sources = sourcesIn(log);
    expect(sources).toContain("// cli/src/commands/top.ts");
    expect(
      sources.filter((path) => /^\/\/ (?:services\/|libs\/(?:server|rpc|raft|object-store)\/)/u.test(path)),
    ).toEqual([]);
  });
});

describe("the packaged chart", () => {
  it("passes lint, and installs the image of this version", async () => {
    const chart = join(release, `hearth-chart-${VERSION}.tgz`);
    await runProgram("helm", ["lint", "--strict", chart]);
    expect(await runProgram("helm", ["show", "chart", chart])).toContain(`\nversion: ${VERSION}\n`);
    expect(await runProgram("helm", ["template", "hearth", chart])).toContain(`hearth:${VERSION}`);
  });
});

// These tests are the steps of one session, so each builds on those before it.
describe.each(users)("the installed server on Node $nodeMajor", (user) => {
  const loadedModules = user.path("loaded-modules");
  const nowMs = systemClock.nowMs();
  const scraped = createServer((_, response) => response.end(Buffer.from(pprofAt(nowMs), "base64")));
  let server: ServerProcess;

  beforeAll(async () => {
    await once(scraped.listen(0, "127.0.0.1"), "listening");
    server = await ServerProcess.start({
      program: user.program,
      dir: user.path("app"),
      flags: [
        ...longPushTimeouts,
        "-query-frontend.worker-merge-size=1",
        "-compaction-worker.start-delay=0s",
        "-compaction-worker.job-poll-interval=200ms",
        "-metastore.compaction-lone-block-age=2s",
        `-scrape.targets=scraped=127.0.0.1:${(scraped.address() as AddressInfo).port}`,
        "-scrape.interval=2s",
      ],
      env: {
        ...user.env,
        NODE_OPTIONS: `--require "${join(import.meta.dirname, "record-modules.cjs")}"`,
        LOADED_MODULES_FILE: loadedModules,
      },
    });
  }, TIMEOUT_MS);
  afterAll(async () => {
    await server.kill("SIGKILL");
    scraped.close();
  });

  async function request(path: string, body?: string | object): Promise<string> {
    const json = { headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
    const init =
      body === undefined ? {} : { method: "POST", ...(typeof body === "string" ? { body } : json) };
    const response = await fetch(`${server.url}/${path}`, init);
    const text = await response.text();
    if (!response.ok) throw new Error(`${path} responded with ${response.status}: ${text}\n${server.logs}`);
    return text;
  }

  function query(method: string, service: string): Promise<string> {
    const range = { start: nowMs - 3_600_000, end: nowMs + 3_600_000 };
    const type = method.startsWith("hearth.") ? { profileTypeId: CPU } : { profileTypeID: CPU };
    return request(method, { ...range, ...type, labelSelector: `{service_name="${service}"}` });
  }

  it("reports its version and revision", async () => {
    const git = await runProgram("git", ["-C", import.meta.dirname, "rev-parse", "HEAD"]);
    const build = { version: VERSION, revision: git.trim() };
    expect(JSON.parse(await request("api/v1/status/buildinfo"))).toMatchObject({
      data: {
        ...build,
        buildDate: expect.stringMatching(/^\d{4}-.*Z$/u),
        goVersion: expect.stringContaining(`node${user.nodeMajor}.`),
      },
    });
    expect(await request("metrics")).toContain(
      `build_info{version="${VERSION}",revision="${build.revision}"`,
    );
  });

  it.each([
    { service: "pprof", path: "push.v1.PusherService/Push", body: pushRequest(nowMs) },
    {
      service: "folded",
      path: `ingest?name=folded&from=${Math.floor(nowMs / 1000) - 60}`,
      body: "main;work_of_folded 7",
    },
    { service: "otlp", path: "v1development/profiles", body: otlpRequest(nowMs) },
  ])("stores and finds a profile sent as $service", async ({ service, path, body }) => {
    await request(path, body);
    expect(await query("querier.v1.QuerierService/SelectMergeStacktraces", service)).toContain(
      `work_of_${service}`,
    );
  });

  it("analyzes a profile", async () => {
    expect(await query("hearth.v1.AnalysisService/AnalyzeProfile", "pprof")).toContain("work_of_pprof");
  });

  it("shows an uploaded file", async () => {
    const upload = { name: "cpu.pprof", profile: pprofAt(nowMs) };
    expect(await request("adhocprofiles.v1.AdHocProfileService/Upload", upload)).toContain("work_of_pprof");
  });

  it("compacts its segments into a block", async () => {
    const hasCompacted = async (): Promise<boolean> =>
      /^pyroscope_compaction_worker_jobs_completed_total\{.*status="success".*\} [1-9]/mu.test(
        await request("metrics"),
      );
    await waitUntil(hasCompacted, { timeoutMs: 100_000, what: () => `a finished job\n${server.logs}` });
    expect(await query("querier.v1.QuerierService/SelectMergeProfile", "pprof")).toContain("work_of_pprof");
  });

  // Node takes small buffers from a shared pool, so the sizes of the columns span that limit.
  it("has exact totals before and after it merges profiles of many sizes", async () => {
    const sizes = [1, 30, 200, 700, 2_000, 5_000, 9_000, 15_000];
    const upload = async (size: number): Promise<string> => {
      const lines = Array.from({ length: size }, (_, i) => `main;f${i % 97};g${i} ${i + 1}`);
      // Without a stated rate, so many samples would be refused as a guess of too many cores.
      const from = Math.floor(nowMs / 1000) - 60;
      return request(`ingest?name=size${size}&from=${from}&sampleRate=100`, lines.join("\n"));
    };
    const totalOf = async (size: number): Promise<number> => {
      const text = await query("querier.v1.QuerierService/SelectMergeStacktraces", `size${size}`);
      return Number((JSON.parse(text) as { flamegraph: { total: string } }).flamegraph.total);
    };
    for (const uploadCount of [1, 2]) {
      await Promise.all(sizes.map(upload));
      // Each sample is 10 ms.
      const want = sizes.map((size) => uploadCount * ((size * (size + 1)) / 2) * 1e7);
      expect(await Promise.all(sizes.map(totalOf))).toEqual(want);
      const isMerged = async (): Promise<boolean> =>
        !/^pyroscope_metastore_compaction_\w+_(?:blocks_current|jobs)\{level="0".*\} [1-9]/mu.test(
          await request("metrics"),
        );
      await waitUntil(isMerged, { timeoutMs: 100_000, what: () => `merged segments\n${server.logs}` });
      expect(await Promise.all(sizes.map(totalOf))).toEqual(want);
    }
  });

  it("demangles the names in a debug file", async () => {
    const client = { url: server.url, tenant: "anonymous" };
    const { buildId, addresses } = FIXTURES["cpp-lto"]!;
    const { address } = addresses.find(({ frames }) => frames.some(({ name }) => name.includes("books::")))!;
    await pushNative(client, { filename: "ledger", buildId, timeMs: nowMs, address });
    await uploadDebugInfo(client, buildId, fixtureFile("cpp-lto"));
    const isNamed = async (): Promise<boolean> =>
      (await query("querier.v1.QuerierService/SelectMergeStacktraces", "native")).includes("books::");
    await waitUntil(isNamed, { timeoutMs: 100_000, what: () => `a C++ name\n${server.logs}` });
  });

  it("scrapes a program", async () => {
    const isStored = async (): Promise<boolean> =>
      (await query("querier.v1.QuerierService/SelectMergeStacktraces", "scraped")).includes("work_of_pprof");
    await waitUntil(isStored, { timeoutMs: 20_000, what: () => `a scraped profile\n${server.logs}` });
  });

  it("profiles itself", async () => {
    const output = user.path("own.pprof");
    await user.run(user.program, ["record", server.url, "--seconds", "1", "--output", output]);
    expect(await user.run(user.program, ["top", output])).toContain("CPU");
  });

  it("serves the client commands and MCP", async () => {
    await using session = await shopSession(server.url, emptyFolder(user.path("client")));
    const env = { ...user.env, ...session.env };
    const masks = [[join(import.meta.dirname, "..", "..", "integration", "cli"), "$TESTS"]] as const;
    const { got, want } = await replay("installed", {
      cwd: session.cwd,
      env,
      masks,
      program: [user.program],
    });
    expect(got).toBe(want);
    for (const transport of ["http", "stdio"] as const) {
      const options = { generation: "1.x", transport, program: [user.node, user.program] } as const;
      await using assistant = await connectAssistant(server.url, options);
      expect((await assistant.call("explain_service", { service: "orders" })).text).toContain("main.go:38");
    }
  });

  it("has not loaded the decoders of old formats", () => {
    expect(sourcesIn(loadedModules)).toContain("// libs/block/src/block-writer.ts");
    expect(sourcesIn(loadedModules).filter((path) => path.includes("libs/migration/"))).toEqual([]);
  });

  it("has run every kind of worker thread by now", () => {
    const loaded = readFileSync(loadedModules, "utf8");
    const threads = readdirSync(user.installed("dist")).filter((name) => name.startsWith("thread-"));
    expect(threads.length).toBeGreaterThan(0);
    expect(threads.filter((name) => !loaded.includes(`/${name}\n`))).toEqual([]);
  });

  it("is found by a subcommand", async () => {
    const output = await user.run(user.program, ["storage", "check", `-server-pid=${server.pid}`]);
    expect(output).toMatch(new RegExp(`^Checking ${user.path("app")}.*Hearth can use this bucket`, "su"));
  });

  it("shows the flame graph in a browser", async () => {
    await using browser = await launchChromium();
    const page = await browser.newPage();
    const errors: string[] = [];
    page.on("pageerror", (error) => errors.push(error.message));
    page.on("console", (message) => void (message.type() === "error" && errors.push(message.text())));
    await page.goto(`${server.url}/service?service=folded`);
    const graph = page.getByRole("application", { name: "Flame graph" });
    await graph.press("ArrowDown");
    await graph.press("ArrowDown");
    await graph.locator("[aria-live]", { hasText: "work_of_folded" }).waitFor({ state: "attached" });
    expect(errors).toEqual([]);
  });

  it("stops cleanly", async () => {
    await server.kill("SIGTERM");
    expect(server.exit).toBe(0);
    expect(server.logs).not.toMatch(
      /level=error|"level":"error"|npm start|[wW]arning: |(?:for|unrecognized) flag/u,
    );
  });
});

/** Returns the sources of the modules in a log. The bundle names each in a comment. */
function sourcesIn(log: string): string[] {
  const loaded = new Set(readFileSync(log, "utf8").match(/^file:.*\.js$/gmu));
  return [...loaded].flatMap((url) => readFileSync(new URL(url), "utf8").match(/^\/\/ \S+\.[jt]s$/gmu) ?? []);
}

function emptyFolder(path: string): string {
  mkdirSync(path);
  return path;
}

function installedText(path: string): string {
  return readFileSync(user.installed(path), "utf8");
}

function digestOf(path: string): string {
  return createHash("sha256").update(readFileSync(path)).digest("hex");
}

/** Returns a CPU profile in base64. */
function pprofAt(timeMs: number): string {
  const profile = buildPprof({
    sampleTypes: [["cpu", "nanoseconds"]],
    periodType: ["cpu", "nanoseconds"],
    period: 1,
    timeNanos: BigInt(timeMs) * 1_000_000n,
    samples: [{ stack: ["work_of_pprof", "main"], values: [7] }],
  });
  return Buffer.from(profile).toString("base64");
}

function pushRequest(timeMs: number): object {
  const labels = [
    { name: "__name__", value: "process_cpu" },
    { name: "service_name", value: "pprof" },
  ];
  return { series: [{ labels, samples: [{ rawProfile: pprofAt(timeMs) }] }] };
}

function otlpRequest(timeMs: number): object {
  const profile = {
    sampleType: { typeStrindex: 1, unitStrindex: 2 },
    periodType: { typeStrindex: 3, unitStrindex: 4 },
    period: "1000",
    timeUnixNano: `${timeMs}000000`,
    samples: [{ stackIndex: 1, values: ["7"] }],
  };
  const resource = { attributes: [{ key: "service.name", value: { stringValue: "otlp" } }] };
  return {
    resourceProfiles: [{ resource, scopeProfiles: [{ profiles: [profile] }] }],
    dictionary: {
      stringTable: ["", "samples", "count", "cpu", "nanoseconds", "work_of_otlp"],
      mappingTable: [{}],
      functionTable: [{}, { nameStrindex: 5 }],
      locationTable: [{}, { lines: [{ functionIndex: 1 }] }],
      stackTable: [{}, { locationIndices: [1] }],
    },
  };
}
