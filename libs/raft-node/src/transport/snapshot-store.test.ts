import { describe, expect, it } from "@jest/globals";
import type { Directory } from "../disk/directory.ts";
import {
  hash,
  headerOf,
  newDisk,
  snapshotOf,
  storeOn,
  expecting,
} from "../../test/transport/support/snapshot-files.ts";

const NAME = "incoming-0000000000000040.tmp";
const EXPECTED = expecting(headerOf(40).position);
const { signal } = new AbortController();

/**
 * Writes a snapshot file to `directory` as if it had been received from another node. `change` can
 * alter the bytes before they are written.
 */
async function writeReceived(directory: Directory, change = (bytes: Uint8Array): Uint8Array => bytes) {
  const snapshot = await snapshotOf({ sizeBytes: 1_000 });
  const bytes = change(await snapshot.readAt(0, snapshot.sizeBytes));
  await using file = await directory.create(NAME);
  await file.writeAt(0, bytes);
  await file.sync();
  return { snapshot, bytes };
}

describe("a snapshot received from another node", () => {
  it("is stored like a local one, and survives a crash", async () => {
    const disk = newDisk();
    const directory = disk.open();
    const { snapshot, bytes } = await writeReceived(directory);
    const header = await storeOn(directory).receive(NAME, expecting(snapshot.position));
    expect(header).toEqual(headerOf(40));
    disk.crash();
    expect(disk.names()).toEqual(["snapshot-0000000000000040.bin"]);
    expect(hash(disk.content("snapshot-0000000000000040.bin"))).toBe(hash(bytes));
    expect(await storeOn(disk.open()).read(40, () => {})).toEqual(header);
  });

  it("replaces a snapshot of the same index", async () => {
    const directory = newDisk().open();
    const store = storeOn(directory);
    await store.write(headerOf(40, 99), [], Infinity, signal);
    await writeReceived(directory);
    await store.receive(NAME, EXPECTED);
    expect((await store.read(40, () => {})).position.chain).toBe(77);
  });

  it.each<{ name: string; change: (bytes: Uint8Array) => Uint8Array }>([
    { name: "is truncated", change: (bytes) => bytes.subarray(0, -1) },
    { name: "is too long", change: (bytes) => Uint8Array.of(...bytes, 0) },
    { name: "has a wrong byte", change: (bytes) => bytes.with(500, bytes[500]! ^ 1) },
    { name: "is empty", change: () => new Uint8Array(0) },
  ])("is rejected if it $name, without affecting others", async ({ change }) => {
    const disk = newDisk();
    const directory = disk.open();
    const store = storeOn(directory);
    await store.write(headerOf(30), [], Infinity, signal);
    await writeReceived(directory, change);
    await expect(store.receive(NAME, EXPECTED)).rejects.toThrow(/snapshot|chunk|footer/iu);
    expect(await store.indexes()).toEqual([30]);
  });

  it("is rejected if it is not the announced one, or missing", async () => {
    const directory = newDisk().open();
    const { snapshot } = await writeReceived(directory);
    const position = { ...snapshot.position, chain: 1 };
    await expect(storeOn(directory).receive(NAME, expecting(position))).rejects.toThrow("announced");
    await expect(storeOn(directory).receive("nothing.tmp", EXPECTED)).rejects.toThrow("does not exist");
  });
});

describe("SnapshotStore.openForSending", () => {
  it("returns the size of the file and the digest from its footer", async () => {
    const disk = newDisk();
    const store = storeOn(disk.open());
    const sizeBytes = await store.write(headerOf(40), [new Uint8Array(100)], Infinity, signal);
    await using source = (await store.openForSending(40))!;
    const content = disk.content("snapshot-0000000000000040.bin")!;
    expect(source.sizeBytes).toBe(sizeBytes);
    expect(Buffer.from(source.digest)).toEqual(Buffer.from(content.subarray(-32)));
    expect(hash(await source.readAt(5, 50))).toBe(hash(content.subarray(5, 55)));
  });

  it("returns undefined if there is no file", async () => {
    expect(await storeOn(newDisk().open()).openForSending(1)).toBeUndefined();
  });
});
