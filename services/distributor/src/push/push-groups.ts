/*
 * A deadline, a round trip to a worker thread and a call to a segment writer cost more than a small
 * profile itself. So the pushes of a tenant form groups that share these costs.
 *
 * A push waits anyway until the segment writer flushes its buffered pushes to the bucket, and may
 * as well spend that time in a group. We release all groups (start processing them) when there is
 * just enough time left to prepare them before the next flush.
 *
 * Pushes that arrive right after a release accumulate for a moment. That is also how groups form if
 * the time of the flush is unknown. A push to an idle server never waits.
 */
import { estimateDecompressedBytes } from "@hearth/formats/pprof";
import type { TenantLimits } from "@hearth/limits";
import type { Clock } from "@hearth/runtime";
import type { PushedProfile } from "../prepare/pprof/prepare-input.ts";

/** The least time between two releases is the time for preparing plus this, up to the maximum. */
const PAUSE_MS = 20;
const MAX_PAUSE_MS = 50;
/** The expected time for preparing rises at once, and shrinks by this factor with each group. */
const DECAY = 0.8;
/** Releasing more groups than this at once would keep the main thread busy for too long. */
const MAX_OPEN_GROUPS = 32;

/** The properties of a push that decide which group it can join. */
export interface Groupable {
  readonly tenant: string;
  readonly profileCount: number;
  /** The estimated bytes that a worker thread has to process for the push; see `workBytesOf`. */
  readonly workBytes: number;
}

export interface PushGroupsDeps<T> {
  readonly clock: Pick<Clock, "monotonicMs" | "sleep">;
  /** Returns how long profiles can wait and still make the segment writer's next flush. */
  readonly untilFlushMs: () => number;
  /** Starts storing a group. It must not throw. */
  readonly release: (group: readonly T[]) => void;
}

interface OpenGroup<T> {
  readonly pushes: T[];
  profileCount: number;
  workBytes: number;
}

/** Collects pushes in groups. A group has one tenant, and fits into one task of a worker thread. */
export class PushGroups<T extends Groupable> {
  readonly #maxWaitMs: number;
  readonly #deps: PushGroupsDeps<T>;
  readonly #open = new Map<string, OpenGroup<T>>();
  #isWaiting = false;
  #releasedAtMs = -Infinity;
  #preparingMs = 0;

  constructor(maxWaitMs: number, deps: PushGroupsDeps<T>) {
    this.#maxWaitMs = maxWaitMs;
    this.#deps = deps;
  }

  add(push: T): void {
    const { tenant, profileCount, workBytes } = push;
    if (!fitsOneTask(profileCount, workBytes)) return this.#deps.release([push]);
    const group = this.#open.get(tenant);
    if (group && fitsOneTask(group.profileCount + profileCount, group.workBytes + workBytes)) {
      group.pushes.push(push);
      group.profileCount += profileCount;
      group.workBytes += workBytes;
      return;
    }
    if (group) this.#release(tenant);
    else if (this.#open.size === MAX_OPEN_GROUPS) this.#release(this.#open.keys().next().value!);
    this.#open.set(tenant, { pushes: [push], profileCount, workBytes });
    if (!this.#isWaiting) void this.#releaseWhenDue();
  }

  /** Reports how long it took from the release of a group until its profiles were prepared. */
  notePrepared(elapsedMs: number): void {
    this.#preparingMs = Math.max(elapsedMs, DECAY * this.#preparingMs);
  }

  async #releaseWhenDue(): Promise<void> {
    const { clock } = this.#deps;
    const latestMs = clock.monotonicMs() + this.#maxWaitMs;
    this.#isWaiting = true;
    // If the flush happens during a pause, the groups go on to wait for the next one.
    for (let ms = this.#waitMs(latestMs); ms >= 1; ms = this.#waitMs(latestMs)) await clock.sleep(ms);
    this.#isWaiting = false;
    this.#releasedAtMs = clock.monotonicMs();
    for (const tenant of this.#open.keys()) this.#release(tenant);
  }

  #release(tenant: string): void {
    const { pushes } = this.#open.get(tenant)!;
    this.#open.delete(tenant);
    this.#deps.release(pushes);
  }

  #waitMs(latestMs: number): number {
    const nowMs = this.#deps.clock.monotonicMs();
    const pauseEndMs = this.#releasedAtMs + Math.min(this.#preparingMs + PAUSE_MS, MAX_PAUSE_MS);
    const slackMs = this.#deps.untilFlushMs() - this.#preparingMs;
    return Math.min(Math.max(pauseEndMs - nowMs, slackMs), latestMs - nowMs);
  }
}

/**
 * The largest decompressed size of a task with several profiles. Such a task takes about 20 ms,
 * which justifies the round trip to a worker thread and does not keep other tenants waiting.
 */
const TASK_BYTES = 2 ** 20;
const TASK_PROFILES = 64;
/** The cost of a label besides its text. */
const LABEL_BYTES = 256;

/** Returns how many tasks of a single push may run concurrently on the worker threads. */
export function concurrencyOf({ pushMaxConcurrency }: TenantLimits): number {
  return pushMaxConcurrency > 0 ? pushMaxConcurrency : Infinity;
}

/** Groups profiles, in order, into tasks for worker threads. */
export function splitIntoTasks<T extends PushedProfile>(profiles: readonly T[]): T[][] {
  const tasks: T[][] = [];
  let taskBytes = 0;
  for (const profile of profiles) {
    const last = tasks.at(-1);
    const sizeBytes = workBytesOf(profile);
    if (last && fitsOneTask(last.length + 1, taskBytes + sizeBytes)) {
      last.push(profile);
      taskBytes += sizeBytes;
    } else {
      tasks.push([profile]);
      taskBytes = sizeBytes;
    }
  }
  return tasks;
}

/**
 * Estimates the number of bytes that a task has to process for a profile. Labels count too, because
 * the main thread copies those of a whole task at once.
 */
export function workBytesOf({ body, labels, id = "" }: PushedProfile): number {
  let sizeBytes = Math.max(body.length, estimateDecompressedBytes(body)) + id.length;
  for (const { name, value } of labels) sizeBytes += name.length + value.length + LABEL_BYTES;
  return sizeBytes;
}

function fitsOneTask(profileCount: number, workBytes: number): boolean {
  return profileCount <= TASK_PROFILES && workBytes <= TASK_BYTES;
}
