/**
 * The command-line interface of the pipeline simulator:
 *
 *     npm run simulate:pipeline -- [--seeds 1000] [--first 0] [--half first|second]
 *     npm run simulate:pipeline -- --seed N [--lines 200]
 *     npm run simulate:pipeline -- --planted [--only TEXT]
 *
 * `--seed` replays a single seed. If the run fails, it prints the parameters and trace, and shrinks
 * the failure to a simpler run. `--planted` introduces known bugs one at a time, and reports how
 * many seeds it took to catch each. `--half` runs only that half of each seed, and so cannot
 * require all scenarios.
 *
 * The exit code is 1 if an invariant was violated, a required scenario occurred too rarely, or a
 * planted bug was not caught.
 */
import { parseArgs } from "node:util";

import { huntPlanted } from "./run-planted.ts";
import { runSeed, type SeedOutcome } from "./run-seed.ts";
import { Seen } from "./seen.ts";
import { shrink } from "./shrink.ts";

const { values } = parseArgs({
  options: {
    seeds: { type: "string", default: "1000" },
    first: { type: "string", default: "0" },
    half: { type: "string" },
    seed: { type: "string" },
    lines: { type: "string", default: "80" },
    planted: { type: "boolean", default: false },
    only: { type: "string" },
  },
});

const half = (["first", "second"] as const).find((name) => name === values.half);
if (half !== values.half) throw new Error("--half must be first or second");

const MAX_FAILURES = 5;
const PROGRESS_SEEDS = 250;

if (values.planted) await runPlanted();
else if (values.seed !== undefined) await replay(Number(values.seed));
else await runMany(Number(values.first), Number(values.seeds));

async function runMany(first: number, count: number): Promise<void> {
  const seen = new Seen();
  const before = process.cpuUsage();
  const sums = { events: 0, commands: 0, segments: 0, failures: 0 };
  for (let seed = first; seed < first + count && sums.failures < MAX_FAILURES; seed++) {
    const { events, commands, segments, violation, seen: seenNow } = await runSeed(seed, { half });
    sums.events += events;
    sums.commands += commands;
    sums.segments += segments;
    seen.addAll(seenNow);
    if (violation) {
      sums.failures++;
      say(`seed ${seed}: ${violation.message}\n  repeat: npm run simulate:pipeline -- --seed ${seed}`);
    }
    const done = seed - first + 1;
    if (done % PROGRESS_SEEDS === 0) say(`${done} of ${count} seeds, ${sums.failures} failures`);
  }
  const { user, system } = process.cpuUsage(before);
  for (const { sight, have, want } of seen.table(count)) say(`  ${sight}: ${have} (at least ${want})`);
  const missing = half ? [] : seen.missing(count);
  for (const line of missing) say(`too rare: ${line}`);
  const { events, commands, segments, failures } = sums;
  const rate = Math.round(events / ((user + system) / 1e6));
  say(
    `${count} seeds from ${first}: ${events} events, ${commands} commands, ${segments} segments, ${rate} events per second of processor time, ${failures} failures`,
  );
  process.exitCode = failures > 0 || missing.length > 0 ? 1 : 0;
}

async function replay(seed: number): Promise<void> {
  const outcome = await runSeed(seed, { isTraced: true });
  if (!outcome.violation) {
    const { events, commands, segments } = outcome;
    say(`seed ${seed}: ${events} events, ${commands} commands, ${segments} segments, no rule broken`);
    return;
  }
  show("the run", outcome);
  show("a smaller run", await shrink(outcome));
  process.exitCode = 1;
}

function show(name: string, { swarm, events, violation, lines }: SeedOutcome): void {
  say(`\n${name}: ${events} events, ${Math.round(violation?.atMs ?? 0)} ms\n${JSON.stringify(swarm)}`);
  for (const line of lines.slice(-Number(values.lines))) say(`  ${line}`);
  say(violation?.message ?? "no rule broken");
}

async function runPlanted(): Promise<void> {
  let unseen = 0;
  for await (const { bug, seeds, caught } of huntPlanted(Number(values.seeds), values.only)) {
    if (caught === undefined) unseen++;
    const verdict = caught === undefined ? "NOT FOUND" : "seen";
    say(`${verdict} after ${seeds} seeds: ${bug}${caught === undefined ? "" : `: ${caught}`}`);
  }
  say(`${unseen} planted bugs not found`);
  process.exitCode = unseen > 0 ? 1 : 0;
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
