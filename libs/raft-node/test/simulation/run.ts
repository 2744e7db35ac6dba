/**
 * The command-line entry point for long runs of the cluster simulation.
 *
 * To run a range of seeds:
 *
 *     npm run simulate -- [--seeds 1000] [--first 0] [--events 20000]
 *
 * To replay a failing seed and print its parameters, violation, last events and a minimized run:
 *
 *     npm run simulate -- --seed N [--lines 200]
 *
 * To inject known bugs and report how many seeds it takes to detect each bug:
 *
 *     npm run simulate -- --planted [--only TEXT]
 *
 * To run single nodes with faulty disks and random crashes:
 *
 *     npm run simulate -- --schedules 200000
 *
 * The exit code is 1 if an invariant was violated, a required scenario occurred too rarely, or an
 * injected bug went undetected.
 */
import { parseArgs } from "node:util";

import { systemClock } from "@hearth/runtime";

import { noSchedules, runCrashSchedule, type ScheduleOutcome } from "../support/crash-schedules.ts";
import { huntPlanted } from "./run-planted.ts";
import { runSeed, type SeedOutcome } from "./run-seed.ts";
import { Seen } from "./seen.ts";
import { shrink } from "./shrink.ts";

const { values } = parseArgs({
  options: {
    seeds: { type: "string" },
    first: { type: "string", default: "0" },
    seed: { type: "string" },
    events: { type: "string", default: "20000" },
    lines: { type: "string", default: "80" },
    schedules: { type: "string" },
    planted: { type: "boolean", default: false },
    only: { type: "string" },
  },
});

const MAX_FAILURES = 5;
const PROGRESS_SEEDS = 250;
const PROGRESS_SCHEDULES = 10_000;
const events = Number(values.events);

if (values.planted) await runPlanted();
else if (values.schedules !== undefined) await runSchedules(Number(values.first), Number(values.schedules));
else if (values.seed !== undefined) replay(Number(values.seed));
else runMany(Number(values.first), Number(values.seeds ?? 1_000));

function runMany(first: number, count: number): void {
  const seen = new Seen();
  const startMs = systemClock.monotonicMs();
  let eventCount = 0;
  let completed = 0;
  let starts = 0;
  let failures = 0;
  for (let seed = first; seed < first + count && failures < MAX_FAILURES; seed++) {
    const outcome = runSeed(seed, { events });
    eventCount += outcome.events;
    completed += outcome.completed;
    starts += outcome.starts;
    seen.addAll(outcome.seen);
    if (outcome.violation) {
      failures++;
      say(`seed ${seed}: ${outcome.violation.message}\n  reproduce with: npm run simulate -- --seed ${seed}`);
    }
    const done = seed - first + 1;
    if (done % PROGRESS_SEEDS === 0) say(`${done} of ${count} seeds, ${failures} failures`);
  }
  const seconds = (systemClock.monotonicMs() - startMs) / 1000;
  for (const { sight, have, want } of seen.table(count)) say(`  ${sight}: ${have} (at least ${want})`);
  const missing = seen.missing(count);
  for (const line of missing) say(`seen too rarely: ${line}`);
  const rate = Math.round(eventCount / seconds);
  say(
    `${count} seeds from ${first}: ${eventCount} events, ${starts} recoveries, ${completed} responses, ${rate} events/s, ${failures} failures`,
  );
  process.exitCode = failures > 0 || missing.length > 0 ? 1 : 0;
}

function replay(seed: number): void {
  const outcome = runSeed(seed, { events, isTraced: true });
  if (!outcome.violation) {
    say(`seed ${seed}: ${outcome.events} events, ${outcome.completed} responses, no rule broken`);
    return;
  }
  show("the run", outcome);
  show("a smaller run", shrink(outcome));
  process.exitCode = 1;
}

function show(name: string, { swarm, events: eventCount, violation, lines }: SeedOutcome): void {
  say(`\n${name}: ${eventCount} events, ${Math.round(violation?.atMs ?? 0)} ms\n${JSON.stringify(swarm)}`);
  for (const line of lines.slice(-Number(values.lines))) say(`  ${line}`);
  say(violation?.message ?? "no rule broken");
}

async function runPlanted(): Promise<void> {
  let unseen = 0;
  for await (const { bug, seeds, caught } of huntPlanted(Number(values.seeds ?? 2_000), values.only)) {
    if (caught === undefined) unseen++;
    say(
      `${caught === undefined ? "NOT DETECTED" : "detected"} after ${seeds} seeds: ${bug.name}${caught ? `: ${caught}` : ""}`,
    );
  }
  say(`${unseen} planted bugs not detected`);
  process.exitCode = unseen > 0 ? 1 : 0;
}

/**
 * Runs single-node simulations that use the real file formats. The simulated disks inject crashes,
 * torn writes and I/O errors.
 */
async function runSchedules(first: number, count: number): Promise<void> {
  const outcome: ScheduleOutcome = noSchedules();
  const startMs = systemClock.monotonicMs();
  for (let seed = first; seed < first + count; seed++) {
    await runCrashSchedule(seed, outcome);
    if ((seed - first + 1) % PROGRESS_SCHEDULES === 0) say(`${seed - first + 1} of ${count} schedules`);
  }
  const seconds = Math.round((systemClock.monotonicMs() - startMs) / 1000);
  say(`${count} schedules from ${first} in ${seconds} s: ${JSON.stringify(outcome)}, no rule broken`);
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
