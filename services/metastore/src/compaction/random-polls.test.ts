import { describe, expect, it } from "@jest/globals";
import { create } from "@bufbuild/protobuf";
import { blockMetaToWire, type BlockMeta } from "@hearth/block";
import { JobReportSchema, SourceFaultKind, type JobReport } from "@hearth/proto/hearth/metastore/v1";
import { seededRandom, type Random } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { checkCompaction } from "../../test/support/compaction-invariants.ts";
import type { JobClaim } from "./job-table.ts";
import { STATE_VERSION, encodeNoteOrphans } from "../state/command-codec.ts";
import { MetastoreState, type CommandResult } from "../state/metastore-state.ts";
import { encodeState, StateDecoder } from "../state/snapshot-codec.ts";
import { block, dataset, START_MS, ulidAt, encodeAddBlocks } from "../../test/support/blocks.ts";
import { mergedBlocks, rowsOf } from "../../test/support/merged-blocks.ts";
import { slowDigest } from "../../test/support/slow-digest.ts";
import { applyPoll, nowAt, pollOf } from "../../test/support/planned-commands.ts";
import { presumedKind } from "../block-index/block-ref.ts";

const SEEDS = 12;
const STEPS = 120;
/**
 * The number of steps between consistency checks. Checking every block after every step would
 * dominate the test's running time.
 */
const CHECK_EVERY = 4;

/**
 * A simulated compaction worker. It remembers which jobs it has claimed, but it may lose responses
 * or report a result long after its lease has expired.
 */
interface Worker {
  name: string;
  claims: JobClaim[];
}

class Run {
  readonly random: Random;
  state = new MetastoreState();
  nowMs = START_MS;
  rows = 0;
  orphaned = 0;
  readonly #orphans: BlockMeta[] = [];
  readonly #commands: Uint8Array[] = [];
  readonly workers: Worker[] = [1, 2, 3].map((n) => ({ name: `w${n}`, claims: [] }));

  constructor(seed: number) {
    this.random = seededRandom(seed);
  }

  step(): void {
    const kind = this.random.next();
    this.nowMs += Math.floor(this.random.next() * (kind < 0.02 ? HOUR_MS : 8_000));
    if (kind < 0.24) this.#register();
    else if (kind < 0.3) this.#sweep();
    else if (kind < 0.33) this.#restart();
    else this.#poll(this.#pick(this.workers));
  }

  /** Sometimes lets a stale command overtake this one, and sometimes applies it twice. */
  apply(command: Uint8Array): CommandResult {
    this.#commands.push(command);
    if (this.random.next() < 0.1) this.state.apply(this.#pick(this.#commands.slice(-20)));
    const result = this.state.apply(command);
    if (this.random.next() < 0.1) this.state.apply(command);
    return result;
  }

  get rowsNow(): number {
    const { index } = this.state;
    return [...index.blockRefs()].reduce((sum, { id }) => sum + rowsOf(index.get(id)!.datasets), 0);
  }

  #register(): void {
    const blocks = Array.from({ length: 1 + Math.floor(this.random.next() * 6) }, () => this.#segment());
    // Some segments are registered twice.
    const sent = this.random.next() < 0.3 ? [...blocks, ...blocks] : blocks;
    this.state.apply(encodeAddBlocks(sent, this.#envelope()));
    for (const { datasets } of blocks) this.rows += rowsOf(datasets);
  }

  /**
   * Simulates an imperfect orphan sweep, which reports a few registered blocks along with the real
   * orphans and occasionally misses an object.
   */
  #sweep(): void {
    this.#orphans.push(this.#segment());
    const registered = [...this.state.index.blockRefs()].slice(0, 3);
    const found = [...this.#orphans, ...registered].filter(() => this.random.next() < 0.95);
    const notes = {
      objects: found.map(({ id, tenant, shard, sizeBytes }) => ({
        id,
        tenant,
        shard,
        kind: presumedKind(tenant),
        sizeBytes,
      })),
      sweepStartMs: this.state.lastLogTimeMs,
      isLast: this.random.next() < 0.8,
      graceMs: 20_000,
    };
    const result = this.state.apply(encodeNoteOrphans(notes, this.#envelope()));
    if (result.type !== "orphans-noted") throw new Error(`unexpected result of a sweep: type=${result.type}`);
    this.orphaned += result.removed;
  }

  #segment(): BlockMeta {
    const tenants = ["acme", "globex", "umbrella"].filter(() => this.random.next() < 0.6);
    const datasets = (tenants.length > 0 ? tenants : ["acme"]).map((tenant) =>
      dataset({ tenant, rowCount: 1 + Math.floor(this.random.next() * 9) }),
    );
    const skewMs = Math.floor((this.random.next() - 0.5) * 20_000);
    return block(ulidAt(this.nowMs + skewMs, this.random), {
      shard: 1 + Math.floor(this.random.next() * 2),
      datasets,
      sizeBytes: 1_000 + Math.floor(this.random.next() * 50_000_000),
    });
  }

  #poll(worker: Worker): void {
    if (this.random.next() < 0.05) Object.assign(worker, { name: `${worker.name}'`, claims: [] });
    const done = worker.claims.filter(() => this.random.next() < 0.5);
    const held = worker.claims.filter((claim) => !done.includes(claim) && this.random.next() < 0.95);
    const poll = pollOf({
      worker: worker.name,
      jobCapacity: Math.floor(this.random.next() * 4),
      // The lower value cuts every job down to one block.
      jobMemoryBytes: this.random.next() < 0.1 ? 1n : 500_000_000n,
      held: held.map(({ job, token }) => ({ job: BigInt(job), token: BigInt(token) })),
      reports: done.map((claim) => this.#report(claim)),
    });
    const result = applyPoll(this.state, poll, nowAt(this.nowMs), this);
    if (this.random.next() < 0.15) return;
    worker.claims = [...held, ...result.assigned];
  }

  #report({ job, token }: JobClaim): JobReport {
    const claim = { job: BigInt(job), token: BigInt(token) };
    const sources = this.#sourcesOf(job);
    const kind = this.random.next();
    if (kind < 0.1) return create(JobReportSchema, { claim, outcome: { case: "returned", value: {} } });
    if (kind < 0.2) {
      const faulty = sources.filter(() => this.random.next() < 0.1);
      const faults = faulty.map(({ id }) => ({ block: id, kind: SourceFaultKind.MISSING, reason: "gone" }));
      return create(JobReportSchema, {
        claim,
        outcome: { case: "failed", value: { reason: "broke", faults } },
      });
    }
    if (sources.length === 0)
      return create(JobReportSchema, { claim, outcome: { case: "deleted", value: {} } });
    const outputs = mergedBlocks(sources, this.random).map((one) => blockMetaToWire(one));
    // Occasionally leave out one of the outputs. The metastore must reject such an incomplete
    // report.
    if (this.random.next() < 0.05) outputs.pop();
    return create(JobReportSchema, { claim, outcome: { case: "compacted", value: { outputs } } });
  }

  #sourcesOf(number: number): BlockMeta[] {
    const job = this.state.compaction.jobs.get(number);
    return job?.type === "compaction" ? job.blocks.flatMap((id) => this.state.index.get(id) ?? []) : [];
  }

  #restart(): void {
    const decoder = new StateDecoder();
    for (const frame of encodeState(this.state.capture())) decoder.add(frame);
    const { state } = this;
    this.state = decoder.finish();
    if (this.state.digest() !== state.digest()) throw new Error("the state differs after a restart");
  }

  #envelope() {
    const stampNanos = BigInt(this.nowMs) * 1_000_000n;
    return { version: STATE_VERSION, stampNanos };
  }

  #pick<T>(from: readonly T[]): T {
    return from[Math.floor(this.random.next() * from.length)]!;
  }
}

describe("compaction with unreliable workers and stale decisions", () => {
  it("loses no row, has each block in one place, and survives restarts", () => {
    let compacted = 0;
    let orphaned = 0;
    for (let seed = 0; seed < SEEDS; seed++) {
      const run = new Run(seed);
      for (let n = 0; n < STEPS; n++) {
        run.step();
        const { index } = run.state;
        if (n % CHECK_EVERY !== 0) continue;
        const problems = checkCompaction(index, run.state);
        if (problems.length > 0) throw new Error(`seed=${seed} step=${n}: ${problems.join("; ")}`);
      }
      expect({ seed, rows: run.rowsNow }).toEqual({ seed, rows: run.rows });
      expect(run.state.digest()).toBe(slowDigest(run.state));
      compacted += [...run.state.compaction.tombstones.all()].length;
      orphaned += run.orphaned;
    }
    expect(compacted).toBeGreaterThan(SEEDS * 20);
    expect(orphaned).toBeGreaterThan(SEEDS);
  });
});
