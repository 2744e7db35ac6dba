/** Opens the Parquet files in blocks with DuckDB, in the way that the format's page shows. */
import { globSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { readBlockMeta } from "@hearth/block/testing";
import type { RowSketch } from "@hearth/testing";

import { decodeParquet } from "../../libs/block/src/codec/parquet-reader.ts";
import { downsampledBlock } from "../../libs/block/test/support/downsampled.ts";
import { runProgram } from "../support/commands.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { DUCKDB_PACKAGE } from "./duckdb.ts";

const TIMEOUT_MS = 600_000;
const ROOT = join(import.meta.dirname, "..", "..");
const GOLDEN = join(ROOT, "libs", "block", "test", "golden");

const manual = readFileSync(join(ROOT, "docs", "internals", "block-format.md"), "utf8");
const script = /```js\n(.*?)```/su.exec(manual)![1]!;
const statements = /```sql\n(.*?)```/su.exec(manual)![1]!.trim().split("\n\n");

const folder = temporaryFolder("block-files");
const at = (...parts: string[]): string => join(folder.path, ...parts);
let query: (sql: string) => Promise<Record<string, unknown[]>>;

beforeAll(async () => {
  await runProgram("npm", ["install", "--no-audit", "--no-fund", "--prefix", at("tools"), DUCKDB_PACKAGE]);
  const { DuckDBInstance } = createRequire(at("tools", "any.js"))("@duckdb/node-api");
  const database = await (await DuckDBInstance.create()).connect();
  query = async (sql) => (await database.runAndReadAll(sql)).getColumnsObject();
  writeFileSync(at("large.bin"), downsampledBlock(largeRows(), 1).bytes);
  writeFileSync(at("no-samples.bin"), downsampledBlock([{ ...largeRows()[0]!, samples: [] }], 1).bytes);
}, TIMEOUT_MS);

afterAll(() => folder.remove());

describe("DuckDB", () => {
  it.each([
    ...readdirSync(GOLDEN).map((name) => ({ name, path: join(GOLDEN, name) })),
    ...["large.bin", "no-samples.bin"].map((name) => ({ name, path: at(name) })),
  ])("reads the same values as we do from every Parquet file in $name", async ({ name, path }) => {
    const files = await extract(path, at("files", name));
    const sections = readBlockMeta(readFileSync(path)).datasets.flatMap((dataset) => dataset.sections);
    const wanted = sections.filter(({ kind }) => kind === "profiles" || kind === "samples");
    expect(files.reduce((sum, file) => sum + readFileSync(file).length, 0)).toBe(
      wanted.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    );
    for (const file of files) {
      const ours = Array.from(decodeParquet(readFileSync(file), { section: file }));
      expect(await query(`FROM '${file}'`)).toEqual(
        Object.fromEntries(ours.map(([column, values]) => [column, Array.from(values)])),
      );
    }
  });

  it("answers the documented queries", async () => {
    await extract(at("large.bin"), at("out"));
    const [series, samples] = statements.map((sql) => sql.replaceAll("'out/", `'${at("out")}/`));
    expect(await query(series!)).toMatchObject({ series: [0, 1], profiles: [200n, 200n] });
    expect((await query(samples!))["value"]).toHaveLength(10);
  });
});

/** Runs the documented script, and returns the paths of the files that it wrote. */
async function extract(block: string, out: string): Promise<string[]> {
  await runProgram("node", ["--input-type=module", "--eval", script, block, out]);
  return globSync(join(out, "*", "*.parquet"));
}

/** Returns enough rows for compressed columns, with pages of every size of value, and with spans. */
function largeRows(): RowSketch[] {
  return Array.from({ length: 400 }, (_, id) => {
    const base = [1n, 2n ** 20n, 2n ** 40n, 2n ** 53n][Math.floor(id / 100)]!;
    return {
      labels: {
        __profile_type__: "process_cpu:cpu:nanoseconds:cpu:nanoseconds",
        service_name: "shop",
        pod: `pod-${id % 2}`,
      },
      timeMs: 1_772_445_600_000 + id,
      id,
      samples: Array.from({ length: 30 }, (_, i) => [
        `main;work${(id + 7 * i) % 500}`,
        base + BigInt((id * i) % 97),
        id < 50 ? 0 : 1 + ((id + i) % 200),
      ]),
    };
  });
}
