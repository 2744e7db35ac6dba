/** Hands the output of the commands to the programs that it is meant for. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { cleanEnvironment } from "../support/clean-environment.ts";
import { runProgram } from "../support/commands.ts";
import { ServerProcess } from "../support/server-process.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { HEARTH } from "../integration/cli/transcript.ts";
import { DUCKDB_PACKAGE } from "./duckdb.ts";

const TIMEOUT_MS = 600_000;
/** These are too large to install for everybody. */
const PACKAGES = [DUCKDB_PACKAGE, "@modelcontextprotocol/inspector@2.12.0"];

const folder = temporaryFolder("command-output");
const at = (...parts: string[]): string => join(folder.path, ...parts);
let server: ServerProcess;

const hearth = (...args: string[]): Promise<string> =>
  runProgram("node", [...HEARTH.slice(1), args[0]!, "--url", server.url, ...args.slice(1)]);

beforeAll(async () => {
  cpSync(join(import.meta.dirname, "..", "integration", "cli", "programs", "go"), at("go"), {
    recursive: true,
  });
  await runProgram("npm", ["install", "--no-audit", "--no-fund", "--prefix", at("tools"), ...PACKAGES]);
  await runProgram("go", ["build", "-C", at("go"), "-o", at("orders")]);
  server = await ServerProcess.start({ dir: folder.path });
  using program = spawn(at("orders"), { env: cleanEnvironment(), stdio: ["ignore", "pipe", "inherit"] });
  const address = String((await once(program.stdout, "data"))[0]).trim();
  await hearth("record", address, "--seconds", "2", "--service", "orders", "--label", "pod=a");
  await hearth("record", address, "--seconds", "2", "--service", "orders");
}, TIMEOUT_MS);

afterAll(async () => {
  await server.kill("SIGKILL");
  folder.remove();
});

describe("go build -pgo", () => {
  it.each(["command", "GET"])(
    "finds hot calls in the profile from the %s",
    async (way) => {
      const path = at(`${way}.pgo`);
      if (way === "command") await hearth("pgo", "orders", "-o", path);
      else writeFileSync(path, await (await fetch(`${server.url}/api/v1/pgo?service=orders`)).bytes());
      const build = `go build -C ${at("go")} -o /dev/null -pgo=${path} -gcflags=-d=pgodebug=1 2>&1`;
      expect(await runProgram("sh", ["-c", build])).toMatch(
        /hot-node enabled .*main\.(?:Handle|Parse|Receipt)/u,
      );
    },
    TIMEOUT_MS,
  );
});

describe("DuckDB", () => {
  const manual = readFileSync(join(import.meta.dirname, "..", "..", "docs", "guides", "sql.md"), "utf8");
  const [views, ...queries] = Array.from(manual.matchAll(/```sql\n(.*?)```/gsu), ([, sql]) => sql!);
  const file = (name: string): string =>
    join(import.meta.dirname, "..", "fixtures", "profiles", "files", `${name}.gz`);

  it.each([
    { name: "a service", source: ["orders"], flags: ["--step", "1h"] },
    { name: "a Java recording", source: [file("jdk17-deep-stacks.jfr")], flags: [] },
    { name: "a Node.js profile", source: [file("node20.cpuprofile")], flags: [] },
  ])(
    "gets the totals of top from the documented queries, for $name",
    async ({ source, flags }) => {
      await hearth("get", ...source, ...flags, "--format", "parquet", "-o", at("tables"));
      const { DuckDBInstance } = createRequire(at("tools", "any.js"))("@duckdb/node-api");
      const database = await (await DuckDBInstance.create()).connect();
      await database.run(views!.replaceAll("'tables/", `'${at("tables")}/`));
      const results: [string, bigint][][] = [];
      for (const sql of queries)
        results.push((await database.runAndReadAll(sql.replace(/LIMIT \d+/u, ""))).getRows());
      const top = JSON.parse(await hearth("top", ...source, "--functions", "-n", "100000", "--json")) as {
        total: number;
        functions: { name: string; self: number; total: number }[];
      };
      const [self, total, lines, series] = results.map((rows) =>
        rows.map((row) => [row[0], Number(row.at(-1))] as const),
      );
      const wanted = (key: "self" | "total") =>
        new Map(top.functions.filter((each) => each[key] > 0).map((each) => [each.name, each[key]]));
      expect(new Map(self)).toEqual(wanted("self"));
      expect(new Map(total)).toEqual(wanted("total"));
      for (const rows of [lines!, series!])
        expect(rows.reduce((sum, [, value]) => sum + value, 0)).toBe(top.total);
    },
    TIMEOUT_MS,
  );
});

describe("the MCP inspector", () => {
  it.each(["http", "stdio"])(
    "calls a tool over %s",
    async (transport) => {
      const target =
        transport === "http" ? [`${server.url}/mcp`] : [...HEARTH, "mcp", "-e", `HEARTH_URL=${server.url}`];
      const call = [
        "--method",
        "tools/call",
        "--tool-name",
        "explain_service",
        "--tool-arg",
        "service=orders",
      ];
      expect(
        await runProgram("node", [
          at("tools", "node_modules", ".bin", "mcp-inspector"),
          "--cli",
          ...target,
          ...call,
        ]),
      ).toMatch(/main\.Parse.*main\.go:\d+/u);
    },
    TIMEOUT_MS,
  );
});

describe("exec", () => {
  it(
    "records a Go benchmark with its results",
    async () => {
      for (const side of ["a", "b"])
        await hearth("exec", "-o", at(`${side}/`), "--", "go", "test", "-C", at("go"), "-bench", ".");
      const { results } = JSON.parse(
        await hearth("check", at("a"), at("b"), "--max-increase", "500%", "--json"),
      ) as { results: unknown };
      expect(results).toMatchObject([{ name: expect.stringMatching(/^BenchmarkHandle/u) }]);
    },
    TIMEOUT_MS,
  );

  it(
    "records a Java program down to the line",
    async () => {
      const loop =
        "long x = 1; for (long i = 0; i < 1_000_000_000L; i++) x = x * 31 + i; System.out.println(x);";
      writeFileSync(
        at("Spin.java"),
        `package shop;\nclass Spin {\n  public static void main(String[] a) { ${loop} }\n}\n`,
      );
      expect(await hearth("exec", "--", "java", at("Spin.java"))).toMatch(/Spin\.main +shop\/Spin\.java:3/u);
    },
    TIMEOUT_MS,
  );
});
