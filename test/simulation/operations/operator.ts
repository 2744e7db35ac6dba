/**
 * The second half of a seed: days in the life of one server, whose operator restores it from old
 * copies, starts it with a wrong clock, lets it sleep, and mistypes its periods. The first half
 * races many processes against each other. Here one thing happens at a time, but all of the
 * leader's code is real, including catching up, rebuilding, retention and the sweep for orphans.
 */

import { DataDeletionService } from "@hearth/proto/hearth/metastore/v1";
import type { MemoryObjectStore } from "@hearth/object-store/testing";
import { conditionToWire } from "@hearth/block/deletions";
import { createClient } from "@connectrpc/connect";
import { defaultsOf } from "@hearth/config";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";
import { settled } from "@hearth/testing";
import { TENANTS } from "../blocks.ts";
import { startRollupCheck } from "../check-rollups.ts";
import { Violation } from "../../../libs/raft-node/test/simulation/violation.ts";
import type { Dice } from "../../../libs/raft-node/test/simulation/dice.ts";
import { type IndexFiles, NO_FILES } from "./server.ts";
import { Installation } from "./installation.ts";
import { type MetastoreSettings, metastoreSettings } from "../../../services/metastore/src/config.ts";
import { POD_LABEL, podName, rowAt } from "../rows.ts";
import { type Arrival, type Periods, ProfileBook } from "./profile-book.ts";
import { startRebuildCheck } from "./rebuild-checks.ts";
import type { Sight } from "../seen.ts";
import type { World } from "../world.ts";
import { missingBlocks } from "../../../services/metastore/src/bucket/find-objects.ts";
import { QueryWatch } from "./query-watch.ts";

const STEPS = 30;
/** The operator corrects all mistakes within the day for which the metastore waits. */
const MISTAKES_MS = 20 * HOUR_MS;
const MAX_SETTLING_STEPS = 100;
const { signal } = new AbortController();

/**
 * Runs the days of one seed. Throws a {@link Violation} if a rule is broken.
 *
 * @param hasOutages - whether the writer and the leader get cut off. Those events have their own
 *   random numbers, so that they change nothing else in a seed that has none.
 */
export function operate(world: World, hasOutages = world.streams.outages.chance(0.5)): Promise<void> {
  return new Operator(world).run(hasOutages);
}

class Operator {
  readonly #world: World;
  readonly #dice: Dice;
  readonly #settings: MetastoreSettings;
  readonly #meant: Periods;
  readonly #site: Installation;
  readonly #book: ProfileBook;
  readonly #watch: QueryWatch;
  /** The server would catch a violation that was thrown into its code, so we keep it for later. */
  #violation: unknown;
  readonly #bucketCopies: ReturnType<MemoryObjectStore["copy"]>[] = [];
  readonly #indexCopies: IndexFiles[] = [];
  #periods: Periods;
  #mistakesMs = 0;
  #rowCount = 0;
  #latestShownMs = 0;
  /** Whether the clock has been wrong since the first start. */
  #wasNeverRight = false;

  constructor(world: World) {
    const dice = world.streams.operator;
    this.#world = world;
    this.#dice = dice;
    this.#meant = {
      retentionMs: dice.pick([0, 2 * DAY_MS, 5 * DAY_MS]),
      sumAfterMs: dice.pick([0, 0, DAY_MS, 60 * DAY_MS]),
    };
    this.#periods = this.#meant;
    this.#settings = {
      ...defaultsOf(metastoreSettings),
      levels: [0, 1, 2].map(() => ({ maxblocks: dice.integer(2, 4), maxage: "10m" })),
      loneAgeMs: dice.pick([MINUTE_MS, 3 * HOUR_MS]),
      cleanupBatchSize: dice.pick([5, 100]),
      orphanSweepIntervalMs: HOUR_MS,
      orphanGraceMs: HOUR_MS,
      deletionKeepMs: dice.chance(0.3) ? MINUTE_MS : 30 * DAY_MS,
      takeoverWaitMs: 0,
      rollupMinBytes: world.swarm.pastDays.rollupMinBytes === 1 ? 1 : 0,
    };
    this.#book = new ProfileBook(world, this.#meant);
    this.#site = new Installation(world, {
      retentionMsOf: () => this.#periods.retentionMs,
      downsamplingAgesMsOf: () => ({ "1h": this.#periods.sumAfterMs }),
      overriddenTenants: () => [],
    });
    this.#watch = new QueryWatch(world, this.#site, this.#book);
    this.#site.onChange = () => {
      this.#latestShownMs = Math.max(this.#latestShownMs, this.#site.clock.nowMs());
      try {
        if (!this.#violation) this.#watch.check();
      } catch (error) {
        world.trace(() => "a rule is broken here");
        this.#violation = error;
      }
    };
  }

  async run(hasOutages: boolean): Promise<void> {
    const dice = this.#dice;
    const site = this.#site;
    // A deletion must outlast a wrong clock, or its range is never corrected.
    const hasClockFaults = this.#settings.deletionKeepMs > MISTAKES_MS;
    const mishaps = [
      () => this.#restore(),
      ...(hasClockFaults ? [() => this.#setClock()] : []),
      () => this.#sleep(),
      () => this.#mistype(),
    ].filter(() => dice.chance(0.7));
    const corruptionRate = dice.pick([0, 0.1, 0.4]);
    site.faultRate = dice.pick([0, 0.1, 0.3]);
    this.#wasNeverRight = hasClockFaults && dice.chance(0.15);
    if (this.#wasNeverRight) site.clock.aheadMs = 365 * DAY_MS;
    this.#watch.hadWrongClock = this.#wasNeverRight;
    await site.start(this.#settings, NO_FILES);
    this.#copy();
    for (let step = 0; step < STEPS; step++) {
      await this.#pass(dice.pick([MINUTE_MS, 5 * MINUTE_MS, 5 * MINUTE_MS, 20 * MINUTE_MS, 5 * HOUR_MS]));
      if (dice.chance(0.7)) await this.#push();
      if (dice.chance(0.06)) await this.#delete();
      await this.#compact();
      if (dice.chance(corruptionRate)) await this.#corrupt();
      if (dice.chance(0.3)) this.#copy();
      if (dice.chance(0.3)) await this.#correct();
      if (mishaps.length > 0 && dice.chance(0.25)) await dice.pick(mishaps)();
      if (hasOutages && this.#world.streams.outages.chance(0.15)) await this.#outage();
    }
    site.faultRate = 0;
    await this.#correct();
    await this.#settle();
    await site.server.stop();
  }

  /** Lets time pass, after which each of the leader's loops runs if it is due. */
  async #pass(ms: number): Promise<void> {
    if (this.#site.clock.aheadMs !== 0 || this.#periods !== this.#meant) this.#mistakesMs += ms;
    if (this.#mistakesMs > MISTAKES_MS) await this.#correct();
    this.#world.trace(() => `${ms / MINUTE_MS} minutes pass`);
    this.#site.clock.jump(ms);
    this.#site.onChange();
    await settled();
    this.#site.onChange();
    if (this.#violation) throw this.#violation;
  }

  /** The writer cannot reach the leader, the leader cannot reach the bucket, or both. */
  async #outage(): Promise<void> {
    const dice = this.#world.streams.outages;
    const site = this.#site;
    site.isWriterCutOff = dice.chance(0.8);
    site.failingPrefix = dice.pick([undefined, undefined, "", "dlq/", "dlq/1/", "segments/"]);
    if (site.isWriterCutOff) this.#note("writer cut off from the leader");
    if (site.failingPrefix !== undefined) this.#note("leader cut off from the bucket");
    for (let steps = dice.integer(1, 6); steps > 0; steps--) {
      if (site.isWriterCutOff) await this.#push();
      if (dice.chance(0.15)) {
        this.#note("new term during an outage");
        if (dice.chance(0.5)) site.server.term++;
        else await this.#restart();
      }
      await this.#pass(dice.pick([1_000, 7_000, 7_000, 16_000, 21_000, 4 * MINUTE_MS, 40 * MINUTE_MS]));
      if (dice.chance(0.1)) this.#copy();
    }
    this.#world.trace(() => "the outage ends");
    site.isWriterCutOff = false;
    site.failingPrefix = undefined;
    for (let steps = 0; steps < 3; steps++) await this.#pass(20_000);
    const nodes = site.server.answeringNodes();
    if (nodes.length < 2 || nodes.some(({ gap }) => gap))
      throw new Violation("P7", `queries warn or fail a minute after an outage: ${JSON.stringify(nodes)}`);
  }

  async #push(): Promise<void> {
    const { clock } = this.#site;
    const isMisdated = clock.aheadMs !== 0;
    // Nobody can tell whether such a profile is from before or after an earlier deletion.
    if (clock.aheadMs < 0) this.#book.forgetDeletions();
    const timeMs =
      clock.nowMs() - (!isMisdated && this.#rowCount < 10 && this.#dice.chance(0.5) ? 3 * DAY_MS : 0);
    const tenants = this.#dice
      .shuffled([...TENANTS])
      .slice(0, this.#dice.integer(1, 2))
      .sort();
    const rows = new Map(tenants.map((tenant) => [tenant, [rowAt(timeMs, ++this.#rowCount)]]));
    if (!(await this.#site.push(rows))) throw new Violation("P7", "a push was rejected");
    if (clock.nowMs() < this.#latestShownMs)
      for (const [row] of rows.values()) this.#watch.backdated.add(row!);
    for (const [tenant, [row]] of rows)
      this.#book.acknowledged(
        { tenant, row: row!, arrivedMs: clock.trueMs, hasLetter: this.#site.isWriterCutOff },
        { isMisdated, isLate: timeMs < clock.nowMs(), hadWrongClock: this.#watch.hadWrongClock },
      );
  }

  async #delete(): Promise<void> {
    const { clock, server } = this.#site;
    const tenant = this.#dice.pick(TENANTS);
    const matchers = this.#dice.chance(0.5)
      ? []
      : [{ name: POD_LABEL, operator: "=" as const, value: podName(1) }];
    this.#book.deleting({ number: 0, tenant, matchers, startMs: 0, endMs: Infinity });
    await createClient(DataDeletionService, server.transport).requestDeletion({
      tenant,
      matchers: matchers.map(conditionToWire),
    });
    this.#book.deleted({ number: 0, tenant, matchers, startMs: 0, endMs: clock.trueMs + 1 }, clock.aheadMs);
    // A corrupt block that is not repaired yet may bar a segment, of which queries then warn.
    await this.#checkVisible((arrival) => arrival.hasLetter && this.#site.warnsOfBlock(arrival));
  }

  async #compact(): Promise<void> {
    // A copy from the middle of a job has only some of its outputs.
    await this.#site.compact(() => {
      if (this.#dice.chance(0.05)) this.#copy();
    });
    this.#book.checkStored(await this.#site.storedBlocks(), this.#site.clock.trueMs);
    for (const { cause } of this.#site.server.state.compaction.tombstones.all()) {
      if (cause === "corrupt") this.#world.seen.note("corrupt block replaced");
      if (cause === "partial") this.#world.seen.note("segment came back for some tenants");
    }
    this.#checkRollups();
  }

  #checkRollups(): void {
    const { contents, server } = this.#site;
    for (const tenant of this.#settings.rollupMinBytes > 0 ? TENANTS : [])
      if (startRollupCheck(server.state, tenant, (id) => contents.get(id)!)())
        this.#note("rollup checked among mishaps");
  }

  /** Corrupts the output of a merge whose sources are still there, so that nothing need be lost. */
  async #corrupt(): Promise<void> {
    const site = this.#site;
    const { compaction } = site.server.state;
    const stored = new Map((await site.storedBlocks()).map(({ meta }) => [meta.id, meta]));
    const hasSources = (id: string): boolean =>
      site.contents
        .get(id)!
        .meta.origin?.sources.every(
          (source) =>
            compaction.tombstones.get(source)?.replacements.includes(id) &&
            (stored.has(source) || hasSources(source)),
        ) ?? false;
    const fresh = [...stored.values()].filter(({ id }) => hasSources(id));
    if (fresh.length === 0) return;
    this.#note("merged block corrupted");
    await site.corrupt(
      this.#dice.pick(fresh),
      this.#dice.pick(["flip", "flip", "zero", "truncate"] as const),
    );
  }

  #copy(): void {
    this.#world.trace(() => `copy ${this.#bucketCopies.length} is made`);
    this.#bucketCopies.push(this.#site.bucket.copy());
    this.#indexCopies.push(this.#site.server.files());
  }

  /** Replaces the bucket, the index or both, and rebuilds the index. */
  async #restore(): Promise<void> {
    const dice = this.#dice;
    const site = this.#site;
    const index = dice.pick(["kept", "kept", "older", "older", "lost"] as const);
    const anyCopy = (): number => Math.max(0, this.#bucketCopies.length - dice.pick([1, 1, 2, 5]));
    const tombstoned = Array.from(site.server.state.compaction.tombstones.all(), ({ id }) => id);
    const isRight = site.clock.aheadMs === 0 && this.#periods === this.#meant;
    const expiredBeforeMs = isRight ? site.server.cutoffs.beforeMs("retention_period") : 0;
    let checkRebuild: (() => void) | undefined = startRebuildCheck(site, this.#world, expiredBeforeMs);
    await site.server.stop();
    let files = index === "lost" ? NO_FILES : site.server.files();
    if (index === "lost") this.#note("index lost");
    if (index === "older") {
      const copy = anyCopy();
      this.#note("index replaced with an older copy", copy);
      files = this.#indexCopies[copy]!;
      this.#watch.isOlderCopy = true;
    }
    if (index === "kept" || dice.chance(0.5)) {
      const copy = anyCopy();
      this.#note("bucket replaced with an older copy", copy);
      checkRebuild = undefined;
      // The operator has stopped all processes.
      site.lateOutputs.length = 0;
      site.bucket.replaceWith(this.#bucketCopies[copy]!);
      this.#book.keepOnly(await site.storedBlocks());
      if (index !== "kept") this.#book.forgetDeletions();
      // Later copies belong to a history that has been abandoned.
      this.#bucketCopies.length = this.#indexCopies.length = copy + 1;
    }
    await site.start(this.#settings, files);
    // The operator may take hours to get to the rebuild, while compaction is already running.
    for (let hours = dice.pick([0, 0, 4]); hours > 0; hours--) {
      // An older index goes its own way meanwhile.
      if (index !== "lost") checkRebuild = undefined;
      await this.#pass(HOUR_MS);
      await this.#compact();
    }
    await this.#pass(MINUTE_MS);
    // Until then, a query must find each profile, or else the missing block that had it.
    if (index === "kept") this.#checkRegistered();
    if (dice.chance(0.3)) site.server.commandsLeft = dice.integer(1, 7);
    let report = await site.rebuild(dice.chance(0.5));
    if (site.server.commandsLeft < 0) {
      this.#note("rebuild interrupted");
      await this.#restart();
    }
    site.server.commandsLeft = Infinity;
    if (!report || "missing" in report.problemCounts) report = await site.rebuild(true);
    this.#watch.isOlderCopy = false;
    const problem = report!.problems.find(
      ({ kind, key }) => kind !== "overlapping" && ![...site.harmed].some((id) => key.includes(id)),
    );
    if (problem) throw new Violation("P14", `${problem.kind}: ${problem.key}`);
    const { state } = site.server;
    if (tombstoned.some((id) => state.index.has(id))) this.#note("compacted block came back");
    if ([...state.deletions.table.inForce()].some(({ closedMs }) => closedMs !== undefined))
      this.#note("ended deletion resumed");
    checkRebuild?.();
    this.#checkRollups();
    await this.#checkVisible();
  }

  async #setClock(): Promise<void> {
    const aheadMs = this.#dice.pick([-DAY_MS, 3 * HOUR_MS, 10 * DAY_MS, 365 * DAY_MS]);
    this.#site.clock.aheadMs = aheadMs;
    this.#watch.hadWrongClock = true;
    this.#note("start with a wrong clock", aheadMs);
    await this.#restart();
  }

  async #sleep(): Promise<void> {
    this.#site.clock.asleepMs += this.#dice.pick([8 * HOUR_MS, 2 * DAY_MS]);
    this.#note("machine slept");
  }

  async #mistype(): Promise<void> {
    this.#periods = { ...this.#meant, [this.#dice.pick(["retentionMs", "sumAfterMs"])]: 6 * MINUTE_MS };
    this.#note("period mistyped");
    if (this.#dice.chance(0.5)) await this.#restart();
  }

  async #correct(): Promise<void> {
    if (this.#site.clock.aheadMs === 0 && this.#periods === this.#meant) return;
    this.#world.trace(() => "the clock and the periods are corrected");
    this.#site.clock.aheadMs = 0;
    this.#periods = this.#meant;
    if (this.#dice.chance(0.7)) await this.#restart();
    if (!this.#wasNeverRight) return;
    // A bucket that has never seen the right time cannot tell if the clock goes wrong again.
    this.#wasNeverRight = false;
    await this.#pass(MINUTE_MS);
    this.#bucketCopies.length = this.#indexCopies.length = 0;
    this.#copy();
  }

  async #restart(): Promise<void> {
    await this.#site.server.stop();
    await this.#site.start(this.#settings, this.#site.server.files());
  }

  /** Checks that all work ends by itself once the mistakes have been corrected (rule P7). */
  async #settle(): Promise<void> {
    for (let step = 0; ; step++) {
      await this.#pass(step < 3 ? DAY_MS : 4 * HOUR_MS);
      await this.#compact();
      const problem = this.#unsettled();
      if (problem === undefined) break;
      if (step === MAX_SETTLING_STEPS) throw new Violation("P7", `not finished: ${problem}`);
    }
    await this.#checkVisible();
    for (const { id } of this.#site.server.state.index.blockRefs())
      if (!(await this.#site.isIntact(id)))
        throw new Violation("P7", `the corrupt block ${id} was not replaced`);
    if ([...this.#site.server.state.deletions.table.all()].some(({ replaces }) => replaces > 0))
      this.#note("deletion corrected");
  }

  #unsettled(): string | undefined {
    const { compaction, deletions, index } = this.#site.server.state;
    const { trueMs } = this.#site.clock;
    const { retentionMs } = this.#meant;
    if (compaction.jobs.count + compaction.tombstones.presentCount > 0) return "objects are not removed";
    if ([...index.blockRefs()].some(({ kind }) => kind.type === "segment")) return "segments are not merged";
    if ([...deletions.table.inForce()].some(({ goneMs }) => goneMs === undefined))
      return "a deletion is not done";
    if ([...compaction.tombstones.watermarks.all()].some(({ timeMs }) => timeMs > trueMs + DAY_MS))
      return "a watermark is in the future";
    const isOverdue = (id: string): boolean => index.summary(id)!.maxTimeMs < trueMs - retentionMs - DAY_MS;
    return retentionMs > 0 && [...index.blockRefs()].some(({ id }) => isOverdue(id))
      ? "blocks do not expire"
      : undefined;
  }

  async #checkVisible(mayBeMissing?: (arrival: Arrival) => boolean): Promise<void> {
    const { bucket, server } = this.#site;
    const [missing] = await missingBlocks(bucket, [...server.state.index.blockRefs()], signal);
    if (missing) throw new Violation("P3", `the registered block ${missing.id} has no object`);
    this.#checkRegistered(mayBeMissing);
  }

  #checkRegistered(mayBeMissing?: (arrival: Arrival) => boolean): void {
    this.#book.checkVisible(this.#site.visibleBlocks(), this.#site.clock.trueMs, mayBeMissing);
  }

  #note(sight: Sight, detail: number | "" = ""): void {
    this.#world.seen.note(sight);
    this.#world.trace(() => `${sight} ${detail}`);
  }
}
