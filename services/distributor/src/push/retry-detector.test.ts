/** Tests how the distributor decides whether identical pushes are separate profiles or retries. */
import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import { CanceledError, UnavailableError } from "@hearth/errors";
import { PushResponseSchema, type PushResponse } from "@hearth/proto/hearth/segmentwriter/v1";

import { NOW_MS, pushedCpu, testBench, type Setup, type TestBench } from "../../test/support/fakes.ts";
import type { PushedProfile } from "../prepare/pprof/prepare-input.ts";

interface Sent {
  readonly client: AbortController;
  /**
   * Controls the segment writer's response to the request. This field is undefined if the request
   * never reached a writer.
   */
  readonly stored: PromiseWithResolvers<PushResponse> | undefined;
  readonly done: Promise<unknown>;
}

/** Lets all pending promises settle, except those that are waiting on the clock. */
async function turns(): Promise<void> {
  for (let i = 0; i < 200; i++) await Promise.resolve();
}

/**
 * Simulates several clients that send identical requests. A test drives the clients with a script
 * of steps such as `a sends`, `a succeeds`, `a fails` and `a leaves`, where `a` names a client.
 */
class Senders {
  readonly bench: TestBench;
  readonly #profiles: readonly PushedProfile[];
  readonly #sent = new Map<string, Sent>();

  constructor(profiles: readonly PushedProfile[], setup: Setup = {}) {
    this.#profiles = profiles;
    this.bench = testBench(setup);
  }

  async follow(steps: readonly string[]): Promise<void> {
    for (const step of steps) {
      const [sender = "", ...action] = step.split(" ");
      await this.#take(sender, action.join(" "));
      await turns();
    }
  }

  async #take(sender: string, action: string): Promise<void> {
    if (action === "sends") return this.#send(sender);
    if (action === "waits a minute") return this.bench.clock.jump(60_000);
    const { client, stored, done } = this.#sent.get(sender)!;
    const acts: Record<string, () => void> = {
      succeeds: () => stored!.resolve(create(PushResponseSchema)),
      fails: () => stored!.reject(new UnavailableError("no segment could be stored")),
      leaves: () => client.abort(new CanceledError("client disconnected")),
    };
    acts[action]!();
    if (action !== "leaves") await done;
  }

  async #send(sender: string): Promise<void> {
    const client = new AbortController();
    let stored: PromiseWithResolvers<PushResponse> | undefined;
    this.bench.writer.handler = () => (stored = Promise.withResolvers<PushResponse>()).promise;
    const done = this.bench.distributor.push("acme", this.#profiles, client.signal).catch(() => undefined);
    await turns();
    this.#sent.set(sender, { client, stored, done });
  }

  /**
   * The number of distinct profiles in storage, assuming that the writer stored everything it
   * received.
   */
  get profileCount(): number {
    const ids = this.bench.writer.columns.map(({ rows }) => Buffer.from(rows.profileId).toString("hex"));
    return new Set(ids).size;
  }

  /**
   * The number of distinct rows in storage. Unlike `profileCount`, this counts rows separately if
   * they have the same profile ID but different timestamps.
   */
  get rowCount(): number {
    const rows = this.bench.writer.columns.map(({ rows: { profileId, timeMs } }) =>
      [Buffer.from(profileId).toString("hex"), ...timeMs].join(),
    );
    return new Set(rows).size;
  }
}

const withId = (id: string): PushedProfile => ({ ...pushedCpu("api"), id });

describe("identical profiles without an ID", () => {
  it.each([
    { name: "count as two while both are in flight", steps: ["a sends", "b sends"], want: 2 },
    {
      name: "all count when sent one after the other",
      steps: ["a sends", "a succeeds", "a sends", "a succeeds", "a sends"],
      want: 3,
    },
    {
      name: "count as one when sent again after an error",
      steps: ["a sends", "a fails", "a sends"],
      want: 1,
    },
    {
      name: "count as one when sent again after a disconnect, even while the first is still being stored",
      steps: ["a sends", "a leaves", "a sends", "a succeeds"],
      want: 1,
    },
    {
      name: "of three replicas count as three, although one had to retry",
      steps: ["a sends", "b sends", "c sends", "b fails", "a succeeds", "c succeeds", "b sends"],
      want: 3,
    },
    {
      name: "of two replicas count as two, although one retries while the other is in flight",
      steps: ["a sends", "b sends", "a leaves", "a sends", "a succeeds", "b succeeds"],
      want: 2,
    },
    {
      name: "of two replicas that both retry count as two",
      steps: ["a sends", "b sends", "a fails", "b fails", "a sends", "b sends"],
      want: 2,
    },
    {
      name: "count as two if another sender comes between a failure and its retry",
      steps: ["a sends", "a fails", "b sends", "b succeeds", "a sends"],
      want: 2,
    },
  ])("$name", async ({ steps, want }) => {
    const senders = new Senders([pushedCpu("api")]);
    await senders.follow(steps);
    expect(senders.profileCount).toBe(want);
  });

  it("count as two on two distributors", async () => {
    const ids = [];
    for (const seed of [1, 2]) {
      const senders = new Senders([pushedCpu("api")], { seed });
      await senders.follow(["a sends", "a succeeds"]);
      ids.push(senders.bench.writer.columns[0]!.rows.profileId);
    }
    expect(ids[0]).not.toEqual(ids[1]);
  });

  it("count as two if one was rejected unread while the other was in flight", async () => {
    const ingestionLimit = {
      period_type: "hour",
      period_limit_mb: 1,
      limit_reset_time: NOW_MS / 1000 + 3600,
      limit_reached: true,
      sampling: { num_requests: 1, period: "1m" },
      usage_groups: {},
    } as const;
    const senders = new Senders([pushedCpu("api")], { limits: { ingestionLimit } });
    await senders.follow(["a sends", "b sends"]);
    expect(senders.bench.writer.requests).toHaveLength(1);
    await senders.follow(["a succeeds", "b waits a minute", "b sends"]);
    expect(senders.profileCount).toBe(2);
  });

  it.each([
    { name: "sent once", steps: ["a sends"] },
    { name: "sent again after an error", steps: ["a sends", "a fails", "a sends"] },
  ])("in a single request all count: $name", async ({ steps }) => {
    const senders = new Senders([pushedCpu("api"), pushedCpu("api"), pushedCpu("api")]);
    await senders.follow(steps);
    expect(senders.profileCount).toBe(3);
  });
});

describe("identical profiles with an ID", () => {
  it.each([
    {
      name: "count as one with the same ID, even while both are in flight",
      ids: ["45e8-1", "45e8-1"],
      want: 1,
    },
    { name: "count as two with different IDs", ids: ["45e8-1", "45e8-2"], want: 2 },
    { name: "count as two if only one has an ID", ids: ["45e8-1", ""], want: 2 },
    { name: "count as two with empty IDs", ids: ["", ""], want: 2 },
    {
      name: "count as two with all-zero UUIDs",
      ids: ["00000000-0000-0000-0000-000000000000", "00000000-0000-0000-0000-000000000000"],
      want: 2,
    },
  ])("$name", async ({ ids, want }) => {
    const senders = new Senders(ids.map(withId));
    await senders.follow(["a sends", "a fails", "a sends", "a succeeds"]);
    expect(senders.profileCount).toBe(want);
  });
});

describe("identical profiles without a time", () => {
  const untimed = (id: string): PushedProfile => ({ ...pushedCpu("api", { timeNanos: 0 }), id });
  it.each([
    {
      name: "count as one when sent again with the same ID, however the first request ended",
      id: "45e8-1",
      steps: ["a sends", "a succeeds", "a waits a minute", "a sends"],
      want: 1,
    },
    {
      name: "count as one when sent again after an error",
      id: "",
      steps: ["a sends", "a fails", "a waits a minute", "a sends"],
      want: 1,
    },
    {
      name: "count as two when sent one after the other without an ID: each gets the time of its request",
      id: "",
      steps: ["a sends", "a succeeds", "a waits a minute", "a sends"],
      want: 2,
    },
  ])("$name", async ({ id, steps, want }) => {
    const senders = new Senders([untimed(id)]);
    await senders.follow(steps);
    expect(senders.rowCount).toBe(want);
  });
});

describe("identical profiles with a time in nanoseconds", () => {
  const precise = pushedCpu("api", { timeNanos: BigInt(NOW_MS) * 1_000_000n + 123_456n });

  it("count once per place in the request, even if two requests are in flight", async () => {
    const senders = new Senders([precise, precise]);
    await senders.follow(["a sends", "b sends", "a succeeds", "b succeeds"]);
    expect(senders.profileCount).toBe(2);
  });
});
