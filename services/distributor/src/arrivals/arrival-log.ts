import { create } from "@bufbuild/protobuf";
import { deletesTenant, type DeletionInForce } from "@hearth/block/deletions";
import { ReadLogResponseSchema, type ReadLogResponse } from "@hearth/proto/hearth/distributor/v1";
import type { Arrival } from "@hearth/proto/hearth/v1";
import { arrivalBytes, buildArrival, clip, stringBytes, type Origin } from "./build-arrival.ts";
import {
  isDeletedArrival,
  timeRangeOf,
  deletionFieldsBytes,
  deletionFieldsOf,
  type TimeRange,
  type DeletionFields,
} from "./deleted-arrivals.ts";
import { ACCEPTED, outcomeOf } from "./report.ts";
import type { ProfileGroup } from "./group-profiles.ts";
import {
  chooseProblems,
  combineRepeats,
  MAX_ACCEPTED,
  MAX_PROBLEMS,
  MAX_SERVICES,
  problemId,
} from "./retention.ts";

interface Entry {
  readonly sequence: number;
  readonly arrival: Arrival;
  /** The profiles' times and further label names, which only serve to match deletions. */
  readonly deletionFields: DeletionFields;
  readonly sizeBytes: number;
}

/** A service's latest arrival. `acceptedTimeMs` is the time of its latest accepted one, or 0. */
interface LastArrival extends TimeRange {
  readonly timeMs: number;
  readonly reason: string;
  readonly acceptedTimeMs: number;
}

/** The list of problems may exceed `MAX_PROBLEMS` by this much, so that it is trimmed rarely. */
const SPARE_PROBLEMS = 25;
/** One request may add this many arrivals per reason to the log. Others are only counted. */
const MAX_LISTED_PER_REQUEST = 50;
const EMPTY_LOG_BYTES = 1500;
/** The estimated memory of an entry in `#services`, without its name. */
const SERVICE_BYTES = 200;

/**
 * The latest arrivals (records of accepted, dropped and rejected profiles) of one tenant at one
 * distributor. All lists and maps in this class are ordered oldest first.
 */
export class ArrivalLog {
  readonly #id: string;
  #accepted: Entry[] = [];
  /** Rejected and dropped arrivals by ID, kept apart so accepted ones cannot displace them. */
  readonly #problems = new Map<string, Entry>();
  readonly #services = new Map<string, LastArrival>();
  readonly #acceptedBySecond = new RecentCounts(1000);
  readonly #byMinute = new RecentCounts(60_000);
  #sequence = 0;
  #listedBytes = 0;

  constructor(id: string) {
    this.#id = id;
  }

  /** An estimate of the memory that the log occupies. */
  get sizeBytes(): number {
    return EMPTY_LOG_BYTES + this.#listedBytes + this.#acceptedBySecond.sizeBytes + this.#byMinute.sizeBytes;
  }

  /** Records the profiles of one request. */
  add(groups: readonly ProfileGroup[], origin: Origin, nowMs: number): void {
    const seen = new Map<string, number>();
    for (const group of groups) {
      const { reason } = group;
      this.#byMinute.add(group, nowMs);
      if (reason === ACCEPTED) this.#acceptedBySecond.add(group, nowMs);
      if (group.serviceName !== "") this.#updateService(group, nowMs);
      const seenCount = seen.get(reason) ?? 0;
      if (seenCount === MAX_LISTED_PER_REQUEST) continue;
      seen.set(reason, seenCount + 1);
      const arrival = buildArrival(group, origin, nowMs);
      if (reason === ACCEPTED) this.#addAccepted(arrival, deletionFieldsOf(group, arrival));
      else this.#addProblem(arrival, deletionFieldsOf(group, arrival));
    }
    this.#trimServices();
  }

  /** Removes what the log says about deleted profiles. Later arrivals are kept. */
  forget(deletion: DeletionInForce): void {
    const isDeleted = ({ arrival, deletionFields }: Entry): boolean =>
      isDeletedArrival(deletion, arrival, deletionFields);
    const deleted = new Set([...this.#accepted, ...this.#problems.values()].filter(isDeleted));
    this.#accepted = this.#accepted.filter((entry) => !deleted.has(entry));
    for (const { arrival, sizeBytes } of deleted) {
      this.#problems.delete(arrival.id);
      this.#listedBytes -= sizeBytes;
    }
    const affected = new Set(Array.from(deleted, ({ arrival }) => arrival.serviceName));
    const stillListed = new Set(
      [...this.#accepted, ...this.#problems.values()].map(({ arrival }) => arrival.serviceName),
    );
    for (const [serviceName, { timeMs, startMs, endMs }] of this.#services) {
      if (stillListed.has(serviceName)) continue;
      // If a service's arrivals are no longer listed, its name is the only label that we know.
      const last = { timeMs: BigInt(timeMs), serviceName, labels: [], profileTypes: [] };
      if (affected.has(serviceName) || isDeletedArrival(deletion, last, { startMs, endMs, labelNames: [] }))
        this.#removeService(serviceName);
    }
    // The counts name no service or label, so only deleting the whole tenant removes them.
    if (!deletesTenant(deletion)) return;
    this.#acceptedBySecond.forgetUntil(deletion.requestedMs);
    this.#byMinute.forgetUntil(deletion.requestedMs);
  }

  read(nowMs: number): ReadLogResponse {
    const minutes = Map.groupBy(this.#byMinute.read(nowMs), ({ startMs }) => startMs);
    const seconds = this.#acceptedBySecond.read(nowMs);
    return create(ReadLogResponseSchema, {
      logId: this.#id,
      sequence: BigInt(this.#sequence),
      entries: [...this.#accepted, ...this.#problems.values()].map(({ sequence, arrival }) => ({
        sequence: BigInt(sequence),
        arrival,
      })),
      profilesPerMinute: BigInt(seconds.reduce((sum, { profileCount }) => sum + profileCount, 0)),
      minutes: Array.from(minutes, ([startMs, counts]) => ({
        startMs: BigInt(startMs),
        counts: counts.map(({ reason, profileCount }) => ({
          outcome: outcomeOf(reason),
          reason,
          profileCount: BigInt(profileCount),
        })),
      })),
      services: Array.from(this.#services, ([serviceName, { timeMs, reason, acceptedTimeMs }]) => ({
        serviceName,
        timeMs: BigInt(timeMs),
        outcome: outcomeOf(reason),
        reason,
        acceptedTimeMs: BigInt(acceptedTimeMs),
      })),
    });
  }

  #addAccepted(arrival: Arrival, deletionFields: DeletionFields): void {
    arrival.id = `${this.#id}-${this.#sequence + 1}`;
    this.#accepted.push(this.#newEntry(arrival, deletionFields));
    if (this.#accepted.length > MAX_ACCEPTED) this.#listedBytes -= this.#accepted.shift()?.sizeBytes ?? 0;
  }

  #addProblem(arrival: Arrival, deletionFields: DeletionFields): void {
    arrival.id = problemId(arrival);
    const earlier = this.#problems.get(arrival.id);
    if (earlier) this.#removeProblem(earlier);
    const combined = earlier ? combineRepeats({ newer: arrival, older: earlier.arrival }) : arrival;
    this.#problems.set(arrival.id, this.#newEntry(combined, deletionFields));
    if (this.#problems.size <= MAX_PROBLEMS + SPARE_PROBLEMS) return;
    const kept = chooseProblems(Array.from(this.#problems.values(), (entry) => entry.arrival).reverse());
    for (const entry of this.#problems.values()) if (!kept.has(entry.arrival)) this.#removeProblem(entry);
  }

  #removeProblem({ arrival, sizeBytes }: Entry): void {
    this.#problems.delete(arrival.id);
    this.#listedBytes -= sizeBytes;
  }

  #newEntry(arrival: Arrival, deletionFields: DeletionFields): Entry {
    const sizeBytes = arrivalBytes(arrival) + deletionFieldsBytes(deletionFields);
    this.#listedBytes += sizeBytes;
    return { sequence: ++this.#sequence, arrival, deletionFields, sizeBytes };
  }

  #updateService(group: ProfileGroup, timeMs: number): void {
    const { serviceName, reason } = group;
    const name = clip(serviceName);
    const acceptedTimeMs = reason === ACCEPTED ? timeMs : (this.#services.get(name)?.acceptedTimeMs ?? 0);
    if (!this.#services.delete(name)) this.#listedBytes += SERVICE_BYTES + stringBytes(name);
    this.#services.set(name, { timeMs, reason, acceptedTimeMs, ...timeRangeOf(group, timeMs) });
  }

  #trimServices(): void {
    for (const name of this.#services.keys()) {
      if (this.#services.size <= MAX_SERVICES) return;
      this.#removeService(name);
    }
  }

  #removeService(name: string): void {
    this.#services.delete(name);
    this.#listedBytes -= SERVICE_BYTES + stringBytes(name);
  }
}

interface Count {
  readonly startMs: number;
  /** Why the profiles were dropped or rejected, or "" if they were accepted. */
  readonly reason: string;
  profileCount: number;
}

const STEP_COUNT = 60;
const COUNT_BYTES = 80;

/** Counts profiles by reason in the last 60 intervals of `stepMs`, including the current one. */
class RecentCounts {
  readonly #stepMs: number;
  #counts: Count[] = [];

  constructor(stepMs: number) {
    this.#stepMs = stepMs;
  }

  get sizeBytes(): number {
    return this.#counts.length * COUNT_BYTES;
  }

  add({ reason, profileCount }: Omit<Count, "startMs">, nowMs: number): void {
    const startMs = nowMs - (nowMs % this.#stepMs);
    const current = this.#counts.findLast((count) => count.startMs === startMs && count.reason === reason);
    if (current) current.profileCount += profileCount;
    else this.#counts = [...this.read(nowMs), { startMs, reason, profileCount }];
  }

  /** Drops the intervals that had started by `timeMs`. */
  forgetUntil(timeMs: number): void {
    this.#counts = this.#counts.filter(({ startMs }) => startMs > timeMs);
  }

  read(nowMs: number): Readonly<Count>[] {
    return this.#counts.filter(
      ({ startMs }) => startMs <= nowMs && nowMs - startMs < STEP_COUNT * this.#stepMs,
    );
  }
}
