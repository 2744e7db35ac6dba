/**
 * Days in the life of a server whose tenant has a `retention_size`, with pauses, restarts, and a
 * typo or a flood. It has a server of its own, because the other rules know only ages (rule P15).
 */
import { defaultsOf } from "@hearth/config";
import { DAY_MS, HOUR_MS } from "@hearth/runtime/time-units";
import { settled } from "@hearth/testing";
import { Violation } from "../../../libs/raft-node/test/simulation/violation.ts";
import { metastoreSettings } from "../../../services/metastore/src/config.ts";
import { rowAt, timeOfRow } from "../rows.ts";
import type { World } from "../world.ts";
import { Installation } from "./installation.ts";
import { NO_FILES } from "./server.ts";

const STEP_MS = 6 * HOUR_MS;
const TENANT = "acme";
const SETTINGS = { ...defaultsOf(metastoreSettings), loneAgeMs: 1, takeoverWaitMs: 0, rollupMinBytes: 0 };

export async function operateWithSizeLimit(world: World): Promise<void> {
  const dice = world.streams.operator;
  if (!dice.chance(0.25)) return;
  // A row takes over 1,000 bytes, so the smallest limit is less than a day.
  const meantBytes = dice.pick([2_000, 10_000, 14_000]);
  const run = new LimitedServer(world, meantBytes);
  await run.site.start(SETTINGS, NO_FILES);
  for (let step = 0; step < 14; step++) await run.step(1);
  for (let step = 0; step < 6; step++) {
    if (dice.chance(0.3)) await run.restart();
    await run.step(dice.chance(0.8) ? 1 : 0, "fits");
    if (dice.chance(0.3)) await run.loseIndex();
  }
  const mishap = dice.pick(["size mistyped", "tenant flooded"] as const);
  world.seen.note(mishap);
  if (mishap === "size mistyped") run.limitBytes = 10;
  for (let step = 0; step < 4; step++) {
    if (dice.chance(0.2)) await run.restart();
    await run.step(mishap === "tenant flooded" && step === 0 ? 40 : 1, "waits");
  }
  if (dice.chance(0.5)) run.limitBytes = meantBytes;
  for (let step = 0; step < 8; step++) await run.step(1, step >= 5 ? "fits" : undefined);
  await run.site.server.stop();
}

class LimitedServer {
  readonly site: Installation;
  limitBytes: number;
  readonly #world: World;
  #rowCount = 0;

  constructor(world: World, limitBytes: number) {
    this.#world = world;
    this.limitBytes = limitBytes;
    this.site = new Installation(world, {
      retentionBytesOf: () => this.limitBytes,
      retentionMsOf: () => 0,
      downsamplingAgesMsOf: () => ({}),
      overriddenTenants: () => [],
    });
  }

  async restart(): Promise<void> {
    await this.site.server.stop();
    await this.site.start(SETTINGS, this.site.server.files());
  }

  /** The objects of the blocks that have just expired are still there (rule P16). */
  async loseIndex(): Promise<void> {
    const ids = (): string =>
      this.#blocks()
        .map(({ id }) => id)
        .join();
    const before = ids();
    for (const { cause } of this.site.server.state.compaction.tombstones.all())
      if (cause === "unwanted") this.#world.seen.note("expired block met by a rebuild");
    await this.site.server.stop();
    await this.site.start(SETTINGS, NO_FILES);
    await this.site.rebuild(false);
    if (ids() !== before) throw new Violation("P16", `a rebuild has turned ${before} into ${ids()}`);
  }

  /** Pushes and compacts rows, and then checks what one round of the leader's cleanup removes. */
  async step(rowCount: number, expected?: "fits" | "waits"): Promise<void> {
    const { site, limitBytes } = this;
    const rows = Array.from({ length: rowCount }, () => rowAt(site.clock.nowMs(), ++this.#rowCount));
    if (rowCount > 0) await site.push(new Map([[TENANT, rows]]));
    await this.#pass(120_000);
    await site.compact(() => {});
    const before = this.#blocks();
    await this.#pass(STEP_MS - 120_000);
    const kept = this.#blocks();
    const keptBytes = kept.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    const oldestMs = Math.min(...kept.map(({ newestMs }) => newestMs));
    const lastDayMs = site.clock.trueMs - DAY_MS;
    if (expected === "fits" && keptBytes > limitBytes && oldestMs < lastDayMs - HOUR_MS)
      throw new Violation("P15", `${keptBytes} bytes are kept, with a limit of ${limitBytes}`);
    const removed = before.findLast(({ id }) => !site.server.state.index.has(id));
    if (!removed) return;
    this.#world.seen.note("profiles removed for their size");
    if (expected === "waits") throw new Violation("P15", `${removed.id} was removed without a day's wait`);
    if (removed.newestMs >= Math.min(lastDayMs, oldestMs) || keptBytes + removed.sizeBytes <= limitBytes)
      throw new Violation("P15", `${removed.id} was removed before its turn`);
  }

  async #pass(ms: number): Promise<void> {
    this.site.clock.jump(ms);
    await settled();
  }

  /** Returns the registered blocks, oldest first. */
  #blocks(): { id: string; sizeBytes: number; newestMs: number }[] {
    const { contents, server } = this.site;
    return Array.from(server.state.index.blockRefs(), (place) => ({
      ...place,
      newestMs: Math.max(...contents.get(place.id)!.rows.get(TENANT)!.map(timeOfRow)),
    })).sort((a, b) => a.newestMs - b.newestMs);
  }
}
