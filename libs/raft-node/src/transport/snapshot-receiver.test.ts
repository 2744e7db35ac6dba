import { describe, expect, it } from "@jest/globals";
import type { OutgoingSnapshot } from "./snapshot-sending.ts";
import { SnapshotReceiver, type SnapshotResponse, type SnapshotReceiverDeps } from "./snapshot-receiver.ts";
import {
  hash,
  hashOf,
  newDisk,
  snapshotOf,
  storeOn,
  expecting,
} from "../../test/transport/support/snapshot-files.ts";

const leader = "self:9099/0";

async function receiverOn(
  disk = newDisk(),
  onSnapshot?: SnapshotReceiverDeps["onSnapshot"],
): Promise<SnapshotReceiver> {
  const directory = disk.open();
  const store = storeOn(directory);
  const keep: SnapshotReceiverDeps["onSnapshot"] = async (_from, _term, name, position) => {
    await store.receive(name, expecting(position));
    return true;
  };
  const receiver = new SnapshotReceiver({ directory, onSnapshot: onSnapshot ?? keep });
  await receiver.start();
  return receiver;
}

async function give(
  receiver: SnapshotReceiver,
  snapshot: OutgoingSnapshot,
  [start, end]: readonly [number, number],
): Promise<SnapshotResponse> {
  const bytes = await snapshot.readAt(start, end - start);
  return receiver.receive({ from: leader, term: snapshot.term, id: snapshot, offset: start, bytes });
}

/**
 * Polls the receiver with empty chunks until it has finished verifying the snapshot, and returns
 * the final state.
 */
async function outcome(receiver: SnapshotReceiver, snapshot: OutgoingSnapshot): Promise<string> {
  for (;;) {
    const { state } = await give(receiver, snapshot, [snapshot.sizeBytes, snapshot.sizeBytes]);
    if (state !== "verifying") return state;
    await new Promise((resolve) => setImmediate(resolve));
  }
}

describe("a snapshot that arrives in chunks", () => {
  it("is assembled, verified and stored under its name", async () => {
    const disk = newDisk();
    const directory = disk.open();
    const seen: unknown[] = [];
    await using receiver = new SnapshotReceiver({
      directory,
      onSnapshot: async (...args) => {
        seen.push(args.slice(0, 3));
        await storeOn(directory).receive(args[2], expecting(args[3]));
        return true;
      },
    });
    const snapshot = await snapshotOf({ sizeBytes: 1_000 });
    expect(await give(receiver, snapshot, [0, 0])).toEqual({ state: "receiving", offset: 0 });
    expect(await give(receiver, snapshot, [0, 400])).toEqual({ state: "receiving", offset: 400 });
    const end = snapshot.sizeBytes;
    expect(await give(receiver, snapshot, [400, end])).toEqual({ state: "verifying", offset: end });
    expect(await outcome(receiver, snapshot)).toBe("installed");
    expect(seen).toEqual([[leader, snapshot.term, "incoming-0000000000000040.tmp"]]);
    expect(disk.names()).toEqual(["snapshot-0000000000000040.bin"]);
    expect(hash(disk.content("snapshot-0000000000000040.bin"))).toBe(await hashOf(snapshot));
  });

  it("accepts each chunk only once, in order, and returns its position", async () => {
    await using receiver = await receiverOn();
    const snapshot = await snapshotOf({ sizeBytes: 1_000 });
    await give(receiver, snapshot, [0, 400]);
    for (const piece of [
      [0, 400],
      [300, 500],
      [500, 600],
      [0, 0],
    ] as const) {
      expect(await give(receiver, snapshot, piece)).toEqual({ state: "receiving", offset: 400 });
    }
    const pieces = [give(receiver, snapshot, [400, 600]), give(receiver, snapshot, [400, 600])];
    expect(await Promise.all(pieces)).toEqual(Array(2).fill({ state: "receiving", offset: 600 }));
    await give(receiver, snapshot, [600, snapshot.sizeBytes]);
    expect(await outcome(receiver, snapshot)).toBe("installed");
    expect((await give(receiver, snapshot, [0, 400])).state).toBe("installed");
  });

  it("is rejected if it is corrupt, and may be sent again", async () => {
    const disk = newDisk();
    let isCorrupt = true;
    await using receiver = await receiverOn(disk, async () => {
      if (isCorrupt) throw new Error("corrupt");
      return true;
    });
    const snapshot = await snapshotOf({ sizeBytes: 1_000 });
    await give(receiver, snapshot, [0, snapshot.sizeBytes]);
    expect(await outcome(receiver, snapshot)).toBe("rejected");
    expect(disk.names()).toEqual([]);
    isCorrupt = false;
    expect(await give(receiver, snapshot, [0, 0])).toEqual({ state: "receiving", offset: 0 });
    await give(receiver, snapshot, [0, snapshot.sizeBytes]);
    expect(await outcome(receiver, snapshot)).toBe("installed");
  });

  it.each([
    { name: "from a later leader", newer: { term: 7, index: 30 } },
    { name: "with a later index", newer: { term: 6, index: 41 } },
    { name: "with the same index but new content", newer: { term: 6, index: 40, chain: 78 } },
  ])("is replaced by one $name", async ({ newer }) => {
    const disk = newDisk();
    await using receiver = await receiverOn(disk);
    const old = await snapshotOf({ sizeBytes: 1_000 });
    const next = await snapshotOf({ sizeBytes: 1_000, ...newer });
    await give(receiver, old, [0, 400]);
    expect(await give(receiver, next, [0, 0])).toEqual({ state: "receiving", offset: 0 });
    expect(disk.names()).toHaveLength(1);
    expect((await give(receiver, next, [0, next.sizeBytes])).state).toBe("verifying");
    expect(await outcome(receiver, next)).toBe("installed");
  });

  it.each([
    { name: "from an earlier leader", older: { term: 5, index: 50 } },
    { name: "with an earlier index", older: { term: 6, index: 39 } },
  ])("is not replaced by one $name", async ({ older }) => {
    await using receiver = await receiverOn();
    const snapshot = await snapshotOf({ sizeBytes: 1_000 });
    await give(receiver, snapshot, [0, 400]);
    const other = await snapshotOf({ sizeBytes: 1_000, ...older });
    expect((await give(receiver, other, [0, 400])).state).toBe("rejected");
    expect((await give(receiver, snapshot, [0, 0])).offset).toBe(400);
  });

  it("can be completed by the next leader if it has the same file", async () => {
    await using receiver = await receiverOn();
    const snapshot = await snapshotOf({ sizeBytes: 1_000 });
    await give(receiver, snapshot, [0, 400]);
    const next = { ...snapshot, term: snapshot.term + 1 };
    expect(await give(receiver, next, [0, 0])).toEqual({ state: "receiving", offset: 400 });
  });

  it("is not replaced while it is being verified", async () => {
    let finish = (): void => undefined;
    const checked = new Promise<boolean>((resolve) => (finish = () => resolve(true)));
    await using receiver = await receiverOn(newDisk(), () => checked);
    const snapshot = await snapshotOf({ sizeBytes: 1_000 });
    await give(receiver, snapshot, [0, snapshot.sizeBytes]);
    const next = await snapshotOf({ sizeBytes: 1_000, index: 41 });
    await expect(give(receiver, next, [0, 0])).rejects.toThrow("being verified");
    finish();
    expect(await outcome(receiver, snapshot)).toBe("installed");
    expect(await give(receiver, next, [0, 0])).toEqual({ state: "receiving", offset: 0 });
  });

  it("starts over after a disk error, and leaves no files behind", async () => {
    const disk = newDisk();
    await using receiver = await receiverOn(disk);
    const snapshot = await snapshotOf({ sizeBytes: 1_000 });
    await give(receiver, snapshot, [0, 400]);
    disk.failAfter(0);
    await expect(give(receiver, snapshot, [400, 500])).rejects.toThrow("input/output");
    expect(disk.names()).toEqual([]);
    disk.failAfter(Infinity);
    expect(await give(receiver, snapshot, [0, 0])).toEqual({ state: "receiving", offset: 0 });
  });

  it("is rejected if there is not enough disk space", async () => {
    const disk = newDisk();
    const full = {
      ...disk.open(),
      list: async () => [],
      space: async () => ({ freeBytes: 2 ** 29, totalBytes: 2 ** 40 }),
    };
    await using receiver = new SnapshotReceiver({ directory: full, onSnapshot: async () => true });
    const snapshot = await snapshotOf({ sizeBytes: 10 });
    await expect(give(receiver, snapshot, [0, 0])).rejects.toThrow("not enough disk space");
  });

  it("is removed at the next start if it is incomplete, but other files are kept", async () => {
    const disk = newDisk();
    await disk.open().create("snapshot-0000000000000001.bin");
    const receiver = await receiverOn(disk);
    await give(receiver, await snapshotOf({ sizeBytes: 1_000 }), [0, 400]);
    await disk.open().sync();
    disk.crash();
    expect(disk.names()).toHaveLength(2);
    await receiverOn(disk);
    expect(disk.names()).toEqual(["snapshot-0000000000000001.bin"]);
  });

  it("is removed when the receiver is closed, and no more chunks are accepted", async () => {
    const disk = newDisk();
    const receiver = await receiverOn(disk);
    const snapshot = await snapshotOf({ sizeBytes: 1_000 });
    await give(receiver, snapshot, [0, 400]);
    await receiver[Symbol.asyncDispose]();
    await receiver[Symbol.asyncDispose]();
    expect(disk.names()).toEqual([]);
    await expect(give(receiver, snapshot, [0, 400])).rejects.toThrow("shutting down");
  });

  it("limits the number of waiting chunks", async () => {
    await using receiver = await receiverOn();
    const snapshot = await snapshotOf({ sizeBytes: 1_000 });
    const pieces = await Promise.allSettled(
      Array.from({ length: 9 }, () => give(receiver, snapshot, [0, 9])),
    );
    expect(pieces.filter(({ status }) => status === "rejected")).toHaveLength(5);
  });
});
