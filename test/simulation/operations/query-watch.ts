import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";
import { Violation } from "../../../libs/raft-node/test/simulation/violation.ts";
import { failsQuery, type IndexGap } from "../../../services/metastore/src/recovery/completeness.ts";
import type { World } from "../world.ts";
import type { Installation } from "./installation.ts";
import type { Arrival, ProfileBook } from "./profile-book.ts";
import type { Server } from "./server.ts";

/** The documented time for which a profile with a dead letter may be missing without a warning. */
const UNNOTICED_MS = 20_000;
const TOLERATED_MS = 5 * MINUTE_MS;

/**
 * Checks what a query would get from each node, before each of the server's requests to the bucket,
 * after each command, and after each step of the clock (rule P17).
 */
export class QueryWatch {
  /** A gap is made of the times in IDs, which mean nothing once a clock has been wrong. */
  hadWrongClock = false;
  /**
   * The rows that were pushed while the clock was behind a time that it had shown before. An older
   * copy of the index takes their segments for failed uploads, until the operator rebuilds it.
   */
  readonly backdated = new Set<number>();
  /** Whether the index is an older copy that the operator has not rebuilt yet. */
  isOlderCopy = false;
  readonly #world: World;
  readonly #site: Installation;
  readonly #book: ProfileBook;
  /** Looking up all profiles is slow, so we do it only when something has changed. */
  #last: { readonly key: string; readonly missing: Arrival[]; readonly surplus: Arrival[] } | undefined;
  #missingBeforeRebuild = new Set<number>();
  #server: Server | undefined;

  constructor(world: World, site: Installation, book: ProfileBook) {
    this.#world = world;
    this.#site = site;
    this.#book = book;
  }

  check(): void {
    const { clock, server } = this.#site;
    const nodes = server.answeringNodes();
    if (nodes.length === 0) return;
    const key = `${server.version}/${this.#book.version}/${clock.trueMs}`;
    if (this.#last?.key !== key)
      this.#last = { key, ...this.#book.compare(this.#site.visibleBlocks(), clock.trueMs) };
    if (!server.state.compaction.isRebuilding || server !== this.#server)
      this.#missingBeforeRebuild = new Set(this.#last.missing.map(({ row }) => row));
    this.#server = server;
    // A query warns of a block that it cannot read, whatever the metastore says.
    const isSilent = (arrival: Arrival): boolean => !this.#site.warnsOfBlock(arrival);
    const isDue = ({ row, arrivedMs, hasLetter }: Arrival): boolean =>
      !(hasLetter && clock.trueMs - arrivedMs <= UNNOTICED_MS) &&
      !(this.isOlderCopy && this.backdated.has(row));
    const missing = this.#last.missing.filter(isDue).filter(isSilent);
    for (const { name, gap } of nodes) {
      const wrong = gap ? undefined : (missing[0] ?? this.#last.surplus.find(isSilent));
      if (wrong)
        throw new Violation("P17", `the ${name} gives no warning, but is wrong about row ${wrong.row}`);
      const problem = gap && this.#problemOf(gap, missing);
      if (problem) throw new Violation("P17", `the ${name} ${problem}`);
    }
  }

  /** Checks that a gap has the right times, and that queries fail if it is long. */
  #problemOf(gap: IndexGap, missing: readonly Arrival[]): string | undefined {
    if (missing.length === 0) return undefined;
    const { clock, server } = this.#site;
    const lastHour = { startMs: clock.nowMs() - HOUR_MS, endMs: clock.nowMs() };
    this.#world.seen.note(failsQuery(gap) ? "query failed for a gap" : "query warned of a gap");
    if (gap.startMs === 0 && !failsQuery(gap, lastHour))
      this.#world.seen.note("last hour answered during a rebuild");
    if (this.hadWrongClock) return undefined;
    const { isRebuilding } = server.state.compaction;
    const inGap = missing.filter(({ row, arrivedMs, hasLetter }) => {
      // A rebuild that exchanges blocks takes the old ones out first, and only warns meanwhile.
      if (isRebuilding && !this.#missingBeforeRebuild.has(row)) return false;
      const mayBeUnlisted = hasLetter && (isRebuilding || clock.trueMs - arrivedMs <= TOLERATED_MS);
      return arrivedMs <= gap.endMs || !mayBeUnlisted;
    });
    const outside = inGap.find(
      ({ arrivedMs }) => arrivedMs < gap.startMs - UNNOTICED_MS || arrivedMs > gap.endMs,
    );
    if (outside) return `lacks row ${outside.row}, outside of ${JSON.stringify(gap)}`;
    const times = inGap.map(({ arrivedMs }) => arrivedMs);
    const lacksMs = Math.max(...times) - Math.min(...times);
    return lacksMs > TOLERATED_MS + UNNOTICED_MS && !failsQuery(gap)
      ? `only warns, but lacks the profiles of ${lacksMs} ms`
      : undefined;
  }
}
