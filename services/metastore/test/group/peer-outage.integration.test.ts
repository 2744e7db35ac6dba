import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";
import { ManualClock, freePorts } from "@hearth/testing";

import {
  MembershipClient,
  PeerOutage,
  probePeer,
  type GroupProbeResults,
  type ProbeResult,
} from "@hearth/raft-node";
import { MetastoreGroup, newBucket, startMember, until } from "../support/metastore-group.ts";

class Watch implements Disposable {
  readonly #clock = new ManualClock();
  readonly #stop = new AbortController();
  readonly outage: PeerOutage;
  hasLeader = false;
  sightings: GroupProbeResults;

  constructor(sightings: GroupProbeResults) {
    this.sightings = sightings;
    const probe = (): Promise<GroupProbeResults> => Promise.resolve(this.sightings);
    this.outage = new PeerOutage({ clock: this.#clock, hasLeader: () => this.hasLeader, probe });
    this.outage.watchUntil(this.#stop.signal).catch(() => undefined);
  }

  async isProvenAfter(seconds: number): Promise<boolean> {
    for (let second = 0; second < seconds; second++) await this.#clock.advance(1_000);
    return this.outage.isProven;
  }

  [Symbol.dispose](): void {
    this.#stop.abort();
  }
}

describe("an outage of the other nodes", () => {
  it.each<[want: boolean, situation: string, self: ProbeResult, ...otherVoters: ProbeResult[]]>([
    [true, "all others are down", "waiting", "down", "down"],
    [true, "the last founder is down", "waiting", "waiting", "down"],
    [true, "one is down, and one cannot be a majority", "waiting", "down", "unknown"],
    [true, "three of five are down", "waiting", "waiting", "down", "down", "down"],
    [false, "the others have a leader", "waiting", "led", "down"],
    [false, "this node may be cut off", "waiting", "unknown", "unknown"],
    [false, "three of five may work unseen", "waiting", "down", "unknown", "unknown", "unknown"],
    [false, "all run, but elect nobody", "waiting", "waiting", "waiting"],
    [false, "this node cannot resolve any name", "down", "down", "down"],
    [false, "this node is opening its files", "unknown", "down", "down"],
  ])("is proven: %s, if %s", async (want, _, self, ...otherVoters) => {
    using watch = new Watch({ self, otherVoters });
    expect(await watch.isProvenAfter(12)).toBe(want);
  });

  it("must outlast an election without a break, and ends as soon as there is a leader", async () => {
    const outage: GroupProbeResults = { self: "waiting", otherVoters: ["waiting", "down"] };
    using watch = new Watch(outage);
    expect(await watch.isProvenAfter(8)).toBe(false);
    watch.sightings = { self: "waiting", otherVoters: ["led", "down"] };
    await watch.isProvenAfter(1);
    watch.sightings = outage;
    expect(await watch.isProvenAfter(8)).toBe(false);
    expect(await watch.isProvenAfter(4)).toBe(true);
    watch.hasLeader = true;
    expect(watch.outage.isProven).toBe(false);
  });
});

describe("asking a node", () => {
  const client = new MembershipClient({ tls: undefined });

  it("tells a founder that waits from those whose ports are closed", async () => {
    const names = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
    await using opened = new AsyncDisposableStack();
    const folder = opened.adopt(await mkdtemp(join(tmpdir(), "founder-")), (path) =>
      rm(path, { recursive: true }),
    );
    await startMember(folder, { name: names[0]!, names, bucket: newBucket() }, opened);
    await until(async () => (await probePeer(client, names[0]!)) === "waiting");
    expect(await probePeer(client, names[1]!)).toBe("down");
  });

  it("sees the leader of a group, but learns nothing with the wrong protocol", async () => {
    await using group = await MetastoreGroup.start(2);
    const { name, registry } = (await group.settled()).leader;
    expect(await probePeer(client, name)).toBe("led");
    expect((await registry.expose()).body).toContain("pyroscope_metastore_raft_voters 2\n");
    const none = Buffer.alloc(0);
    expect(await probePeer(new MembershipClient({ tls: { ca: none, cert: none, key: none } }), name)).toBe(
      "unknown",
    );
  }, 60_000);
});
