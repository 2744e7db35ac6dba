import { seededRandom, type Random } from "@hearth/runtime";
import { SimulatedNode, turns } from "./simulated-node.ts";

/**
 * Counts the rare events in a run, so that tests can verify that each kind of event actually
 * occurred.
 */
export interface ScheduleOutcome {
  lives: number;
  acknowledged: number;
  snapshots: number;
  unacknowledgedKept: number;
  unacknowledgedLost: number;
  crashesDuringStart: number;
  failedWrites: number;
}

export function noSchedules(): ScheduleOutcome {
  return {
    lives: 0,
    acknowledged: 0,
    snapshots: 0,
    unacknowledgedKept: 0,
    unacknowledgedLost: 0,
    crashesDuringStart: 0,
    failedWrites: 0,
  };
}

const LIVES = 6;

/**
 * Crashes and restarts one node several times while proposing commands, taking snapshots and
 * injecting write failures. After each restart, checks that the node is the leader, that its term
 * has increased, and that every acknowledged command was applied exactly once and in order.
 *
 * @throws if a check fails. The error message includes the seed.
 */
export async function runCrashSchedule(seed: number, outcome: ScheduleOutcome): Promise<void> {
  const random = seededRandom(seed);
  const node = new SimulatedNode(random);
  const acknowledged = new Set<string>();
  let proposed = new Set<string>();
  let lastTerm = 0;
  let known: readonly string[] = [];
  for (let life = 0; life < LIVES; life++) {
    outcome.lives++;
    await startWithCrashes(node, random, outcome);
    check(node.log.status().role === "leader", seed, `life ${life} does not lead: ${node.problems.join()}`);
    check(node.log.status().term > lastTerm, seed, "the term did not increase");
    lastTerm = node.log.status().term;
    checkState(node.machine.applied, { acknowledged, proposed, known }, seed);
    for (const command of proposed) {
      if (acknowledged.has(command)) continue;
      if (node.machine.applied.includes(command)) outcome.unacknowledgedKept++;
      else outcome.unacknowledgedLost++;
    }
    // Once a command is visible after a restart, it must never be lost, so we treat it as
    // acknowledged from here on.
    for (const command of node.machine.applied) acknowledged.add(command);
    known = [...node.machine.applied];
    proposed = await live(node, random, { life, acknowledged, outcome });
    node.crash();
    node.boot();
  }
}

interface LifeFacts {
  readonly life: number;
  readonly acknowledged: Set<string>;
  readonly outcome: ScheduleOutcome;
}

/**
 * Starts the node. Before the final, successful start, the node is crashed during startup a random
 * number of times.
 */
async function startWithCrashes(
  node: SimulatedNode,
  random: Random,
  outcome: ScheduleOutcome,
): Promise<void> {
  while (random.next() < 0.3) {
    void node.log.start().catch(() => {});
    await turns(Math.floor(random.next() * 120));
    node.crash();
    node.boot();
    outcome.crashesDuringStart++;
  }
  await node.log.start();
}

/**
 * Runs a random workload of proposals, snapshots and injected write failures. The caller crashes
 * the node afterwards.
 *
 * @returns the commands that were proposed.
 */
async function live(node: SimulatedNode, random: Random, facts: LifeFacts): Promise<Set<string>> {
  const proposed = new Set<string>();
  const rounds = Math.floor(random.next() * 12);
  const failingRound = random.next() < 0.2 ? Math.floor(random.next() * rounds) : -1;
  for (let round = 0; round < rounds; round++) {
    if (round === failingRound) failSoon(node, random, facts.outcome);
    for (let left = Math.floor(random.next() * 5); left > 0; left--) {
      const command = `${facts.life}/${round}/${left}`;
      proposed.add(command);
      void node.propose(command).then(
        () => {
          facts.acknowledged.add(command);
          facts.outcome.acknowledged++;
        },
        () => {},
      );
    }
    if (random.next() < 0.3) {
      void node.takeSnapshot().then(
        () => facts.outcome.snapshots++,
        () => {},
      );
    }
    // Without some long rounds, the crash would nearly always come before a snapshot is complete.
    const maxTurns = random.next() < 0.1 ? 600 : 60;
    await turns(Math.floor(random.next() * maxTurns));
  }
  return proposed;
}

function failSoon(node: SimulatedNode, random: Random, outcome: ScheduleOutcome): void {
  const disk = random.next() < 0.5 ? node.kv : node.directory;
  disk.failAfter(Math.floor(random.next() * 4));
  outcome.failedWrites++;
}

function checkState(
  applied: readonly string[],
  facts: { acknowledged: ReadonlySet<string>; proposed: ReadonlySet<string>; known: readonly string[] },
  seed: number,
): void {
  const distinct = new Set(applied);
  check(distinct.size === applied.length, seed, "a command was applied twice");
  for (const command of facts.acknowledged)
    check(distinct.has(command), seed, `an acknowledged command was lost: ${command}`);
  check(
    facts.known.every((command, position) => applied[position] === command),
    seed,
    "the order changed",
  );
  const isKnown = (command: string): boolean => facts.known.includes(command) || facts.proposed.has(command);
  check(applied.every(isKnown), seed, "an unknown command was applied");
}

function check(condition: boolean, seed: number, message: string): void {
  if (!condition) throw new Error(`seed=${seed}: ${message}`);
}
