import { RateLimit } from "@hearth/runtime";
import { describe, expect, it } from "@jest/globals";
import { Code, InvalidArgumentError, UnavailableError, RemoteError } from "@hearth/errors";
import type { ServiceRegistration } from "@hearth/rpc";
import type { Directory } from "../../src/disk/directory.ts";
import { type SnapshotResponse, SnapshotReceiver } from "../../src/transport/snapshot-receiver.ts";
import { sendSnapshotChunks, type OutgoingSnapshot } from "../../src/transport/snapshot-sending.ts";
import { defaultRaftTransportSettings } from "../../src/transport/transport-settings.ts";
import { stillClock } from "../support/simulated-node.ts";
import { HastyClock } from "./support/hasty-clock.ts";
import { listen, wrapped, type ListeningNode } from "./support/listening-node.ts";
import { MemoryDirectory } from "./support/memory-directory.ts";
import { sender } from "./support/sending-node.ts";
import { hashOf, snapshotOf, storeOn, expecting } from "./support/snapshot-files.ts";

const fast = { ...defaultRaftTransportSettings, snapshotBytesPerSecond: Infinity };
const MIB = 1024 * 1024;

/**
 * Sends a snapshot to a fake receiver that replies with `responses` in order. Once the list runs
 * out, the receiver keeps repeating the last response.
 */
async function sendTo(responses: readonly (SnapshotResponse | Error)[], clock = new HastyClock()) {
  const snapshot = await snapshotOf();
  const calls: [number, number][] = [];
  const isSent = await sendSnapshotChunks(
    snapshot,
    {
      clock,
      random: { next: () => 0.5, fill: (bytes) => bytes },
      rateLimit: new RateLimit(Infinity, clock),
      settings: fast,
      call: async (offset, bytes) => {
        const response = responses[Math.min(calls.length, responses.length - 1)]!;
        calls.push([offset, offset + bytes.length]);
        if (response instanceof Error) throw response;
        return response;
      },
    },
    new AbortController().signal,
  );
  return { isSent, calls, slept: clock.slept, size: snapshot.sizeBytes };
}

const receiving = (offset: number): SnapshotResponse => ({ state: "receiving", offset });

describe("sending a snapshot", () => {
  it("asks for the position, sends chunks of 1 MiB, and waits for verification", async () => {
    const { size } = await sendTo([{ state: "rejected", offset: 0 }]);
    const verifying = { state: "verifying", offset: size } as const;
    const installed = { state: "installed", offset: size } as const;
    const responses = [receiving(0), receiving(MIB), receiving(2 * MIB), verifying, verifying, installed];
    const { isSent, calls, slept } = await sendTo(responses);
    expect(isSent).toBe(true);
    expect(calls).toEqual([
      [0, 0],
      [0, MIB],
      [MIB, 2 * MIB],
      [2 * MIB, size],
      [size, size],
      [size, size],
    ]);
    expect(slept).toEqual([fast.snapshotPollMs, fast.snapshotPollMs]);
  });

  it("continues at the receiver's position", async () => {
    const responses = [receiving(2 * MIB), { state: "installed", offset: 9 } as const];
    const { calls, size } = await sendTo(responses);
    expect(calls).toEqual([
      [0, 0],
      [2 * MIB, size],
    ]);
  });

  it("retries a failed call after a delay", async () => {
    const away = new UnavailableError("away");
    const responses = [receiving(0), away, away, receiving(MIB), { state: "installed", offset: 0 } as const];
    const { isSent, calls, slept } = await sendTo(responses);
    expect(isSent).toBe(true);
    expect(calls.slice(1, 4)).toEqual(Array(3).fill([0, MIB]));
    expect(slept).toEqual([25, 50]);
  });

  it.each<{ name: string; response: SnapshotResponse | Error; leastMs: number; mostMs: number }>([
    { name: "never responds", response: new UnavailableError("away"), leastMs: 60_000, mostMs: 62_000 },
    { name: "makes no progress", response: receiving(0), leastMs: 60_000, mostMs: 62_000 },
    {
      name: "never finishes verification",
      response: { state: "verifying", offset: 5 },
      leastMs: 600_000,
      mostMs: 600_100,
    },
    { name: "rejects the snapshot", response: { state: "rejected", offset: 0 }, leastMs: 0, mostMs: 0 },
    {
      name: "rejects the request as invalid",
      response: new InvalidArgumentError("no"),
      leastMs: 0,
      mostMs: 0,
    },
    {
      name: "belongs to another cluster",
      response: new RemoteError(Code.PermissionDenied, "no"),
      leastMs: 0,
      mostMs: 0,
    },
  ])("gives up on a receiver that $name", async ({ response, leastMs, mostMs }) => {
    const clock = new HastyClock();
    expect((await sendTo([response], clock)).isSent).toBe(false);
    expect(clock.monotonicMs()).toBeGreaterThanOrEqual(leastMs);
    expect(clock.monotonicMs()).toBeLessThanOrEqual(mostMs);
  });

  it("gives up on a receiver that has everything but does not start verification", async () => {
    const { size } = await sendTo([{ state: "rejected", offset: 0 }]);
    const clock = new HastyClock();
    const { isSent, calls } = await sendTo([receiving(size)], clock);
    expect(isSent).toBe(false);
    expect(calls.length).toBeLessThan(100);
    expect(clock.monotonicMs()).toBeGreaterThanOrEqual(60_000);
  });

  it("gives up on a receiver that keeps losing data", async () => {
    const responses = [1, 2, 3, 4].flatMap(() => [receiving(MIB), receiving(0)]);
    expect((await sendTo(responses)).calls).toHaveLength(8);
  });
});

describe("RateLimit", () => {
  it("delays bytes beyond its rate, but not the first ones", async () => {
    const slept: number[] = [];
    let nowMs = 0;
    const sleep = async (ms: number): Promise<void> => void slept.push(ms);
    const rateLimit = new RateLimit(1_000, { ...stillClock, monotonicMs: () => nowMs, sleep });
    const { signal } = new AbortController();
    await rateLimit.take(500, signal);
    await Promise.all([rateLimit.take(500, signal), rateLimit.take(1, signal)]);
    expect(slept).toEqual([500, 1_000]);
    nowMs = 10_000;
    await rateLimit.take(500, signal);
    expect(slept).toHaveLength(2);
  });
});

/** Starts a node that accepts snapshots and stores them in memory. */
async function receivingNode(
  nodeId: string,
  wrap?: (service: ServiceRegistration) => ServiceRegistration,
): Promise<ListeningNode & { directory: Directory }> {
  const directory = new MemoryDirectory();
  const snapshots = new SnapshotReceiver({
    directory,
    onSnapshot: async (_from, _term, name, position) => {
      await storeOn(directory).receive(name, expecting(position));
      return true;
    },
  });
  const node = await listen({ nodeId, snapshots, ...(wrap && { wrap }) });
  return {
    ...node,
    directory,
    async [Symbol.asyncDispose]() {
      await node[Symbol.asyncDispose]();
      await snapshots[Symbol.asyncDispose]();
    },
  };
}

describe("a snapshot sent between two nodes", () => {
  const settings = { snapshotBytesPerSecond: Infinity };

  it("arrives unchanged even if every third call fails", async () => {
    let calls = 0;
    const flaky = async (): Promise<void> => {
      if (++calls % 3 === 0) throw new UnavailableError("not now");
    };
    await using peer = await receivingNode("peer:1/0", (service) => wrapped(service, flaky));
    const self = sender({ [peer.nodeId]: peer.origin }, { settings });
    await using transport = self.transport;
    const snapshot = await snapshotOf({ sizeBytes: 5_000_000 });
    expect(await transport.sendSnapshot(peer.nodeId, snapshot)).toBe(true);
    expect(await peer.directory.list()).toEqual(["snapshot-0000000000000040.bin"]);
    const arrived = await storeOn(peer.directory).openForSending(40);
    expect(await hashOf(arrived!)).toBe(await hashOf(snapshot));
    expect(calls).toBeGreaterThan(8);
  });

  it("is not accepted if it is corrupt", async () => {
    await using peer = await receivingNode("peer:1/0");
    const self = sender({ [peer.nodeId]: peer.origin }, { settings });
    await using transport = self.transport;
    const snapshot = await snapshotOf();
    const readAt: OutgoingSnapshot["readAt"] = async (offset, length) => {
      const bytes = await snapshot.readAt(offset, length);
      return offset === MIB ? bytes.with(7, bytes[7]! ^ 1) : bytes;
    };
    expect(await transport.sendSnapshot(peer.nodeId, { ...snapshot, readAt })).toBe(false);
    expect(await peer.directory.list()).toEqual([]);
  });

  it.each([
    { name: "the node's address is unknown", node: "nowhere:1/0" },
    { name: "the node does not accept snapshots", node: "plain:1/0" },
  ])("is not sent if $name", async ({ node }) => {
    await using plain = await listen({ nodeId: "plain:1/0" });
    const self = sender({ [plain.nodeId]: plain.origin }, { settings });
    await using transport = self.transport;
    expect(await transport.sendSnapshot(node, await snapshotOf())).toBe(false);
  });

  it("is not sent if its file cannot be read", async () => {
    await using peer = await receivingNode("peer:1/0");
    const self = sender({ [peer.nodeId]: peer.origin }, { settings });
    await using transport = self.transport;
    const readAt = (): Promise<Uint8Array> => Promise.reject(new Error("input/output error"));
    expect(await transport.sendSnapshot(peer.nodeId, { ...(await snapshotOf()), readAt })).toBe(false);
  });

  it("is limited to one transfer per node, and two in total", async () => {
    let release = (): void => undefined;
    const held = new Promise<void>((resolve) => (release = resolve));
    const asked: string[] = [];
    const holding = (name: string) => (service: ServiceRegistration) =>
      wrapped(service, () => {
        asked.push(name);
        return held;
      });
    await using a = await receivingNode("a:1/0", holding("a"));
    await using b = await receivingNode("b:1/0", holding("b"));
    await using c = await receivingNode("c:1/0", holding("c"));
    const origins = Object.fromEntries([a, b, c].map(({ nodeId, origin }) => [nodeId, origin]));
    const self = sender(origins, { settings });
    await using transport = self.transport;
    const snapshot = await snapshotOf({ sizeBytes: 1_000 });
    const sending = [a, b, c].map(({ nodeId }) => transport.sendSnapshot(nodeId, snapshot));
    expect(await transport.sendSnapshot(a.nodeId, snapshot)).toBe(false);
    while (asked.length < 2) await new Promise((resolve) => setImmediate(resolve));
    expect(asked.toSorted()).toEqual(["a", "b"]);
    release();
    expect(await Promise.all(sending)).toEqual([true, true, true]);
    expect(await transport.sendSnapshot(a.nodeId, snapshot)).toBe(true);
  });

  it.each([
    { name: "the receiving node leaves", stop: async (transport: SendingTransport) => transport.retain([]) },
    {
      name: "the sender is closed",
      stop: (transport: SendingTransport) => transport[Symbol.asyncDispose](),
    },
  ])("is aborted when $name", async ({ stop }) => {
    let called = (): void => undefined;
    const whenCalled = new Promise<void>((resolve) => (called = resolve));
    const holdForEver = (service: ServiceRegistration): ServiceRegistration =>
      wrapped(service, () => {
        called();
        return new Promise(() => undefined);
      });
    await using peer = await receivingNode("peer:1/0", holdForEver);
    const self = sender({ [peer.nodeId]: peer.origin }, { settings });
    await using transport = self.transport;
    const sending = transport.sendSnapshot(peer.nodeId, await snapshotOf());
    await whenCalled;
    await stop(transport);
    expect(await sending).toBe(false);
  });
});

type SendingTransport = ReturnType<typeof sender>["transport"];
