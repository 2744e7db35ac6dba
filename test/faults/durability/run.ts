/**
 * Runs the long version of the durability tests:
 *
 *   npm run suite -- durability [--rounds 50] [--damages 60] [--kind one|parts|both] [--seed N]
 *
 * With `--kind one`, the test crashes a single server repeatedly. It then starts the server on
 * several copies of its data directory, each with one damaged file.
 *
 * With `--kind parts`, the test kills random combinations of the segment writer, the metastore and
 * the compaction worker, while the other parts keep running. `--kind both` splits the rounds
 * between the two modes.
 *
 * At the end, the bucket must contain exactly the blocks in the index. The exit code is 1 if any
 * data was lost, duplicated, altered or left behind.
 */
import { join } from "node:path";
import { parseArgs } from "node:util";

import { seededRandom, systemClock, type Random } from "@hearth/runtime";

import { temporaryFolder } from "../../support/temporary-folder.ts";
import { crashRound, finalCheck, settle } from "./crash-rounds.ts";
import { DAMAGES, dataFilesIn, oneOfEachKind, type Damage } from "./damage.ts";
import { tryDamage } from "./damage-trial.ts";
import { checkAll, killRound } from "./kill-rounds.ts";
import { Ledger } from "./ledger.ts";
import { Parts } from "./parts.ts";
import { durabilityFlags } from "./quick-flags.ts";
import { checkSettled, leaveOrphan } from "./settled-bucket.ts";

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "50" },
    damages: { type: "string", default: "60" },
    kind: { type: "string", default: "both" },
    seed: { type: "string", default: String(systemClock.nowMs() % 1_000_000) },
  },
});
const rounds = Number(values.rounds);
const damageCount = Number(values.damages);
const seed = Number(values.seed);
const { kind } = values;

const random = seededRandom(seed);
const folder = temporaryFolder("durability");
const dir = join(folder.path, "data");
const options = { dir, flags: durabilityFlags(dir) };
const ledger = new Ledger();
let offenseCount = 0;
let acknowledgedCount = 0;
let damageSummary = "none";

const startMs = systemClock.monotonicMs();
say(`durability: rounds=${rounds} kind=${kind} damages=${damageCount} seed=${seed} folder=${folder.path}`);
const roundsOfParts = kind === "parts" ? rounds : kind === "both" ? Math.ceil(rounds / 2) : 0;
if (roundsOfParts > 0) await killParts(roundsOfParts);
if (roundsOfParts < rounds) await crashServer(rounds - roundsOfParts);
if (offenseCount === 0) folder.remove();

const elapsedSeconds = Math.round((systemClock.monotonicMs() - startMs) / 1000);
say(
  `durability: ${rounds} rounds, ${acknowledgedCount} acknowledged profiles; damages: ${damageSummary}; ` +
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
  leaveOrphan(join(dir, "bucket"));
  report(await settle(dir));
  report(await finalCheck(options, ledger));
  acknowledgedCount += ledger.acknowledgedCount;
  const outcomes = await tryDamages();
  damageSummary = [...outcomes].map(([type, times]) => `${times} ${type}`).join(", ") || "none";
}

async function killParts(count: number): Promise<void> {
  const partsLedger = new Ledger();
  await using parts = await Parts.start(join(folder.path, "parts"));
  for (let round = 1; round <= count; round++) {
    const kills = await killRound(parts, partsLedger, random, round);
    report(kills.offenses);
    say(
      `round ${round} of ${count}: killed ${kills.killed.join(", ")}; ` +
        `${kills.acknowledgedCount} acknowledged, ${elapsed()}`,
    );
  }
  report((await checkSettled(parts.stores)).map((problem) => `in the bucket: ${problem}`));
  report(await checkAll(parts, partsLedger, "at the end"));
  acknowledgedCount += partsLedger.acknowledgedCount;
  if (offenseCount > 0) say(parts.logs);
}

function elapsed(): string {
  return `${Math.round((systemClock.monotonicMs() - startMs) / 1000)} s`;
}

async function tryDamages(): Promise<Map<string, number>> {
  const counts = new Map<string, number>();
  for (const [index, { file, damage }] of planDamages(random).entries()) {
    const outcome = await tryDamage({ ...options, ledger }, { file, damage }, random);
    counts.set(outcome.type, (counts.get(outcome.type) ?? 0) + 1);
    if (outcome.type === "offense") report(outcome.offenses);
    say(
      `damage ${index + 1} of ${damageCount}: ${damage} in ${file}: ${JSON.stringify(outcome).slice(0, 200)}`,
    );
  }
  return counts;
}

/**
 * Chooses which files to damage and how. The plan first covers every combination of file kind and
 * damage kind, and fills any remaining trials with random choices.
 */
function planDamages(random: Random): { file: string; damage: Damage }[] {
  const files = dataFilesIn(options.dir);
  const systematic = oneOfEachKind(files, random).flatMap((file) =>
    DAMAGES.map((damage) => ({ file, damage })),
  );
  const arbitrary = Array.from({ length: damageCount }, () => ({
    file: files[Math.floor(random.next() * files.length)]!,
    damage: DAMAGES[Math.floor(random.next() * DAMAGES.length)]!,
  }));
  return [...systematic, ...arbitrary].slice(0, damageCount);
}

function report(offenses: readonly string[]): void {
  offenseCount += offenses.length;
  for (const offense of offenses.slice(0, 20)) say(`OFFENSE ${offense}`);
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
