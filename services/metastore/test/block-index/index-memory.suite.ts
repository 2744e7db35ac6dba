import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, it } from "@jest/globals";

/** The benchmark runs in a process of its own, where nothing else changes the heap. */
const BENCHMARK = fileURLToPath(new URL("../../../../bench/system/index-memory/run.ts", import.meta.url));

it.each([
  { name: "the same names", options: [], maxMb: 20 },
  { name: "new names every day", options: ["--renames-daily"], maxMb: 25 },
  { name: "100 tenants", options: ["--tenants=100"], maxMb: 30 },
])(
  "a month of 500 services with $name takes under $maxMb MB, as the metric says",
  ({ options, maxMb }) => {
    const args = ["--expose-gc", BENCHMARK, "--services=500", "--days=30", "--blocks-per-day=4", ...options];
    const lines = execFileSync(process.execPath, args, { encoding: "utf8" }).split("\n");
    for (const line of lines.slice(0, 2)) {
      const [measuredMb = NaN, metricMb = NaN] = line.split("seconds")[1]!.split("/").map(Number);
      expect(measuredMb).toBeLessThan(maxMb);
      expect(Math.abs(metricMb / measuredMb - 1)).toBeLessThan(0.2);
    }
  },
  120_000,
);
