import { Buffer } from "node:buffer";
import { packBlockMeta, kindOfLevel } from "@hearth/block";
import { encodeDecisions, encodeRegistration, STATE_VERSION } from "../../src/state/command-codec.ts";
import { MetastoreState } from "../../src/state/metastore-state.ts";
import { hashOfState } from "./hash-of-state.ts";
import { seededRandom, type Random } from "@hearth/runtime";
import { block, CPU, dataset, labelsOf, MEMORY, START_MS, ulidAt } from "./blocks.ts";
import { envelopeAt } from "../../src/leader/proposals/command-proposer.ts";
import { checkCompaction } from "./compaction-invariants.ts";
import { arbitraryDecision } from "./fuzz-decisions.ts";

export interface FuzzOutcome {
  readonly results: number;
  readonly added: number;
  readonly rejected: number;
}

/**
 * How often the fuzzer repeats a command to check that repetition leaves the state unchanged. A
 * value of N means that every Nth command is applied twice.
 */
const COMPARE_EVERY = 50;

/**
 * Fuzzes the state machine with a mix of random bytes, valid commands and corrupted commands. Use a
 * small `count` in regular tests and a large one for a long fuzzing run.
 *
 * @throws if applying a command throws or breaks an invariant, or if repeating a registration
 *   changes the state.
 */
export function fuzzCommands(options: { seed: number; count: number }): FuzzOutcome {
  const random = seededRandom(options.seed);
  const state = new MetastoreState();
  const counts = { results: 0, added: 0, rejected: 0 };
  for (let n = 0; n < options.count; n++) {
    // A decision may well fit twice, so it is not among the repeated commands.
    const decision = encodeDecisions(
      [arbitraryDecision(state, random)],
      envelopeAt(state.now, STATE_VERSION),
    );
    state.apply(fuzzed(decision, random));
    const command = fuzzed(randomCommand(random), random);
    const result = state.apply(command);
    counts.results++;
    if (result.type === "blocks-added") counts.added++;
    if (result.type === "rejected") counts.rejected++;
    if (n % COMPARE_EVERY === 0) checkRepeat(state, command, options.seed);
  }
  const problems = checkCompaction(state.index, state, { isPlanned: false });
  if (problems.length > 0) throw new Error(`seed=${options.seed}: ${problems.join("; ")}`);
  return counts;
}

/**
 * Creates a valid command that registers up to three blocks. Block IDs come from a small pool, so
 * some blocks may already be registered.
 */
export function randomCommand(random: Random): Uint8Array {
  const packedBlocks = Array.from({ length: Math.floor(random.next() * 4) }, () => randomBlock(random));
  const stampNanos = BigInt(START_MS + Math.floor(random.next() * 1e9)) * 1_000_000n;
  return encodeRegistration({ packedBlocks, forgottenCount: 0 }, { version: STATE_VERSION, stampNanos });
}

function checkRepeat(state: MetastoreState, command: Uint8Array, seed: number): void {
  const before = hashOfState(state.capture());
  state.apply(command);
  if (hashOfState(state.capture()) !== before) {
    throw new Error(
      `the state changed when a command was applied twice: seed=${seed} command=${Buffer.from(command).toString("hex")}`,
    );
  }
}

function fuzzed(command: Uint8Array, random: Random): Uint8Array {
  const kind = random.next();
  if (kind < 0.1) return randomBytes(random, Math.floor(random.next() * 200));
  if (kind < 0.3) return command;
  if (kind < 0.4) return command.subarray(0, Math.floor(random.next() * command.length));
  for (let left = 1 + Math.floor(random.next() * 4); left > 0 && command.length > 0; left--) {
    command[Math.floor(random.next() * command.length)] = random.next() * 256;
  }
  return command;
}

function randomBytes(random: Random, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  // oxlint-disable-next-line unicorn/no-array-fill-with-reference-type -- not the fill of an array
  random.fill(bytes);
  return bytes;
}

function randomBlock(random: Random): Uint8Array {
  const createdMs = START_MS + Math.floor(random.next() * 5) * 10_000_000;
  const id = ulidAt(createdMs, seededRandom(Math.floor(random.next() * 50)));
  const service = `service-${Math.floor(random.next() * 3)}`;
  const tenant = `tenant-${Math.floor(random.next() * 3)}`;
  const labelSets = [labelsOf(service, random.next() < 0.5 ? CPU : MEMORY)];
  const isOwn = random.next() < 0.3;
  const meta = block(id, {
    shard: 1 + Math.floor(random.next() * 3),
    kind: kindOfLevel(isOwn ? 1 : 0),
    tenant: isOwn ? tenant : "",
    datasets: [dataset({ tenant, service, labelSets })],
  });
  return packBlockMeta(meta);
}
