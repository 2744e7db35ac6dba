import { setImmediate } from "node:timers/promises";

import { MemoryObjectStore } from "@hearth/object-store/testing";
import { systemClock, systemRandom } from "@hearth/runtime";
import { type FindingEntry, StoredFindings, TenantDeletions } from "@hearth/tenant-store";

/** About this many scans fill the store. Small entries like these take the longest to parse. */
const ENTRY_COUNT = 5000;
const ROUNDS = 11;

/** Measures how long a full store of findings keeps the main thread busy without a break. */
export async function measureFullStore(): Promise<void> {
  const { signal } = new AbortController();
  const clock = systemClock;
  const bucket = new MemoryObjectStore({ clock });
  const noDeletions = { lastNumber: 0n, tenantDeletedMs: 0n, deletions: [] };
  const tenantDeletions = new TenantDeletions({ clock, fetch: async () => noDeletions });
  const store = new StoredFindings({
    clock,
    random: systemRandom,
    tenantDeletions,
    openObjectStore: async () => bucket,
  });
  const entries = Array.from({ length: ENTRY_COUNT }, (_, i) => entryOf(i));
  await store.update("fleet", { put: entries, remove: [] }, signal);
  const operations = {
    reading: () => store.read("fleet", signal),
    updating: () => store.update("fleet", { put: entries.slice(0, 500), remove: [] }, signal),
  };
  for (const [name, operation] of Object.entries(operations)) {
    const stalls: number[] = [];
    for (let round = 0; round < ROUNDS; round++) stalls.push(await longestTurnMs(operation));
    const [median, longest] = [ROUNDS >> 1, -1].map((at) =>
      stalls
        .toSorted((a, b) => a - b)
        .at(at)!
        .toFixed(0),
    );
    console.log(`${name} a full store blocks the main thread for ${median} ms, at most ${longest} ms`);
  }
}

/** Counts the thread's CPU time, so that other processes don't lengthen a turn. */
async function longestTurnMs(work: () => Promise<unknown>): Promise<number> {
  const usedMs = (): number => {
    const { user, system } = process.threadCpuUsage();
    return (user + system) / 1000;
  };
  const state = { isDone: false, longestMs: 0, turnStartMs: usedMs() };
  const running = work().finally(() => (state.isDone = true));
  do {
    await setImmediate();
    state.longestMs = Math.max(state.longestMs, usedMs() - state.turnStartMs);
    state.turnStartMs = usedMs();
  } while (!state.isDone);
  await running;
  return state.longestMs;
}

function entryOf(number: number): FindingEntry {
  const nowMs = Date.now();
  const [serviceName, version] = [`service-${number % 500}`, `1.${number}`];
  const key = JSON.stringify(["scan", "version", version]);
  const labelSelector = `{service_name="${serviceName}",version="${version}"}`;
  const side = { labelSelector, start: nowMs, end: nowMs, version, profileCount: 240 };
  return {
    serviceName,
    profileTypeId: "process_cpu:cpu:nanoseconds:cpu:nanoseconds",
    id: `${key} 0`,
    isRegression: false,
    startMs: nowMs,
    endMs: nowMs,
    lastDeletion: 0,
    createdMs: nowMs,
    ownCode: "",
    json: JSON.stringify({ type: "scan", key, timeMs: 0, side, coveredFromMs: nowMs, cuts: [] }),
  };
}
