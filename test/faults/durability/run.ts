/**
 * Runs the long version of the durability tests:
 *
 *   npm run suite -- durability [--rounds 50] [--corruptions 60] [--kind one|components|both] [--seed N]
 *
 * With `--kind one`, the test crashes a single server repeatedly. It then starts the server on
 * several copies of its data directory, each with one corrupt file.
 *
 * With `--kind components`, the test kills random combinations of the segment writer, the metastore
 * and the compaction worker, while the other components keep running. `--kind both` splits the
 * rounds between the two modes.
 *
 * At the end, the bucket must contain exactly the blocks in the index. The exit code is 1 if any
 * data was lost, duplicated, altered or left behind.
 */
import { join } from "node:path";
import { parseArgs } from "node:util";

import { seededRandom, systemClock, type Random } from "@hearth/runtime";

import { temporaryFolder } from "../../support/temporary-folder.ts";
import { crashRound, finalCheck, settle } from "./crash-rounds.ts";
import { CORRUPTIONS, dataFilesIn, oneOfEachKind, type Corruption } from "./corruption.ts";
import { tryCorruption } from "./corruption-trial.ts";
import { checkAll, killRound } from "./kill-rounds.ts";
import { Ledger } from "./ledger.ts";
import { Components } from "./components.ts";
import { durabilityFlags } from "./quick-flags.ts";
import { checkSettled } from "./settled-bucket.ts";

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "50" },
    corruptions: { type: "string", default: "60" },
    kind: { type: "string", default: "both" },
    seed: { type: "string", default: String(systemClock.nowMs() % 1_000_000) },
  },
});
const rounds = Number(values.rounds);
const corruptionCount = Number(values.corruptions);
const seed = Number(values.seed);
const { kind } = values;

const random = seededRandom(seed);
const folder = temporaryFolder("durability");
const dir = join(folder.path, "data");
const options = { dir, flags: durabilityFlags(dir) };
const ledger = new Ledger();
let offenseCount = 0;
let acknowledgedCount = 0;
let corruptionSummary = "none";

const startMs = systemClock.monotonicMs();
say(
  `durability: rounds=${rounds} kind=${kind} corruptions=${corruptionCount} seed=${seed} folder=${folder.path}`,
);
const roundsOfComponents = kind === "components" ? rounds : kind === "both" ? Math.ceil(rounds / 2) : 0;
if (roundsOfComponents > 0) await killComponents(roundsOfComponents);
if (roundsOfComponents < rounds) await crashServer(rounds - roundsOfComponents);
if (offenseCount === 0) folder.remove();

const elapsedSeconds = Math.round((systemClock.monotonicMs() - startMs) / 1000);
say(
  `durability: ${rounds} rounds, ${acknowledgedCount} acknowledged profiles; corruptions: ${corruptionSummary}; ` +
    `${offenseCount} offenses; ${elapsedSeconds} s; seed ${seed}` +
    (offenseCount === 0 ? "" : `; data is kept in ${folder.path}`),
);
process.exitCode = offenseCount === 0 ? 0 : 1;

async function crashServer(count: number): Promise<void> {
  for (let round = 1; round <= count; round++) {
    const crash = await crashRound(options, ledger, random);
    report(crash.offenses);
    say(`round ${round} of ${count}: ${crash.acknowledgedCount} acknowledged, ${elapsed()}`);
  }
  report(await settle(dir));
  report(await finalCheck(options, ledger));
  acknowledgedCount += ledger.acknowledgedCount;
  const outcomes = await tryCorruptions();
  corruptionSummary = [...outcomes].map(([type, times]) => `${times} ${type}`).join(", ") || "none";
}

async function killComponents(count: number): Promise<void> {
  const componentsLedger = new Ledger();
  await using components = await Components.start(join(folder.path, "components"));
  for (let round = 1; round <= count; round++) {
    const kills = await killRound(components, componentsLedger, random, round);
    report(kills.offenses);
    say(
      `round ${round} of ${count}: killed ${kills.killed.join(", ")}; ` +
        `${kills.acknowledgedCount} acknowledged, ${elapsed()}`,
    );
  }
  report((await checkSettled(components.stores)).map((problem) => `in the bucket: ${problem}`));
  report(await checkAll(components, componentsLedger, "at the end"));
  acknowledgedCount += componentsLedger.acknowledgedCount;
  if (offenseCount > 0) say(components.logs);
}

function elapsed(): string {
  return `${Math.round((systemClock.monotonicMs() - startMs) / 1000)} s`;
}

async function tryCorruptions(): Promise<Map<string, number>> {
  const counts = new Map<string, number>();
  for (const [index, { file, corruption }] of planCorruptions(random).entries()) {
    const outcome = await tryCorruption({ ...options, ledger }, { file, corruption }, random);
    counts.set(outcome.type, (counts.get(outcome.type) ?? 0) + 1);
    if (outcome.type === "offense") report(outcome.offenses);
    say(
      `corruption ${index + 1} of ${corruptionCount}: ${corruption} in ${file}: ${JSON.stringify(outcome).slice(0, 200)}`,
    );
  }
  return counts;
}

/**
 * Chooses which files to corrupt and how. The plan first covers every combination of file kind and
 * corruption kind, and fills any remaining trials with random choices.
 */
function planCorruptions(random: Random): { file: string; corruption: Corruption }[] {
  const files = dataFilesIn(options.dir);
  const systematic = oneOfEachKind(files, random).flatMap((file) =>
    CORRUPTIONS.map((corruption) => ({ file, corruption })),
  );
  const arbitrary = Array.from({ length: corruptionCount }, () => ({
    file: files[Math.floor(random.next() * files.length)]!,
    corruption: CORRUPTIONS[Math.floor(random.next() * CORRUPTIONS.length)]!,
  }));
  return [...systematic, ...arbitrary].slice(0, corruptionCount);
}

function report(offenses: readonly string[]): void {
  offenseCount += offenses.length;
  for (const offense of offenses.slice(0, 20)) say(`OFFENSE ${offense}`);
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
