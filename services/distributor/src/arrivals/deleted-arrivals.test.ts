import {
  compileDeletion,
  EVERY_SERIES,
  type DataDeletion,
  type LabelCondition,
} from "@hearth/block/deletions";
import { describe, expect, it } from "@jest/globals";
import { ArrivalLog } from "./arrival-log.ts";
import { groupProfiles } from "./group-profiles.ts";

const NOW_MS = 10_000_000;
const origin = { endpoint: "push", format: "pprof", address: "", forwardedFor: "", userAgent: "" };
const is = (name: string, value: string): LabelCondition[] => [{ name, operator: "=", value }];

/** Each service sends one profile. The service `late` sends its profile after the deletion. */
function logAfter(deletion: Partial<DataDeletion>): ArrivalLog {
  const log = new ArrivalLog("id");
  const add = (serviceName: string, batch: object | undefined, pod = "a", nowMs = NOW_MS): void => {
    const labels = Object.entries({ service_name: serviceName, pod }).map(([name, value]) => ({
      name,
      value,
    }));
    const times = { minTimeMs: NOW_MS, maxTimeMs: NOW_MS };
    const action = batch
      ? { batches: [{ serviceName, profileTypes: ["cpu"], ...times, ...batch }] }
      : { reason: "invalid_labels" };
    log.add(groupProfiles({ profiles: [{ labels, ...action }] }, undefined), origin, nowMs);
  };
  add("plain", {});
  add("old", { minTimeMs: 5, maxTimeMs: 5 });
  add("split", { labelNames: ["pod", "user"], profileTypes: ["heap"] }, "b");
  add("rejected", undefined, "x".repeat(500));
  add("late", {}, "a", NOW_MS + 60_000);
  const all = { number: 1, tenant: "acme", matchers: [], startMs: 0, endMs: NOW_MS + 2 };
  log.forget(compileDeletion({ ...all, requestedMs: NOW_MS + 1, ...deletion }));
  return log;
}

describe("after a deletion, the arrivals", () => {
  it.each<{ name: string; deletion: Partial<DataDeletion>; gone: string[]; count?: bigint }>([
    { name: "a service", deletion: { matchers: is("service_name", "plain") }, gone: ["plain"] },
    { name: "a label", deletion: { matchers: is("pod", "b") }, gone: ["split", "rejected"] },
    { name: "a sample label", deletion: { matchers: is("user", "1") }, gone: ["split"] },
    {
      name: "a profile type",
      deletion: { matchers: is("__profile_type__", "heap") },
      gone: ["split", "rejected"],
    },
    { name: "a time range", deletion: { matchers: [EVERY_SERIES], endMs: 10 }, gone: ["old"] },
    { name: "the tenant", deletion: {}, gone: ["plain", "old", "split", "rejected"], count: 1n },
  ])("lack what may belong to $name", ({ deletion, gone, count = 5n }) => {
    const { entries, services, minutes } = logAfter(deletion).read(NOW_MS + 60_000);
    const kept = ["late", "old", "plain", "rejected", "split"].filter((name) => !gone.includes(name));
    expect(entries.map(({ arrival }) => arrival?.serviceName ?? "").sort()).toEqual(kept);
    expect(services.map(({ serviceName }) => serviceName).sort()).toEqual(kept);
    expect(minutes.flatMap(({ counts }) => counts).reduce((sum, each) => sum + each.profileCount, 0n)).toBe(
      count,
    );
  });
});
