import { mkdir, mkdtemp, readdir, rename, rm, stat, symlink, utimes, writeFile } from "node:fs/promises";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import {
  CanceledError,
  DataLossError,
  DomainError,
  FailedPreconditionError,
  UnavailableError,
} from "@hearth/errors";
import { seededRandom, systemClock } from "@hearth/runtime";

import { ObjectNotFoundError } from "../object-store.ts";
import { BucketGoneError } from "./bucket-folder.ts";
import { FilesystemObjectStore } from "./filesystem-object-store.ts";
import { stagedFileName } from "./staged-file.ts";

const { signal } = new AbortController();
// Only Linux has a file whose reads always fail.
const describeOnLinux = process.platform === "linux" ? describe : describe.skip;

describe("FilesystemObjectStore", () => {
  let dir: string;
  let store: FilesystemObjectStore;

  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), "hearth-objects-"));
    store = newStore(dir);
    await store.start(signal);
  });
  afterEach(async () => {
    await store[Symbol.asyncDispose]();
    await rm(dir, { recursive: true, force: true });
  });

  it("creates a missing root folder", async () => {
    const deep = newStore(join(dir, "a/b/c"));
    await deep.start(signal);
    await deep.put("k", Uint8Array.of(1), {}, signal);
    expect(await readdir(join(dir, "a/b/c"))).toEqual([".staging", "k"]);
  });

  it("reads objects from an earlier process", async () => {
    await store.put("a/b", Uint8Array.of(5), {}, signal);
    const next = newStore(dir);
    await next.start(signal);
    expect([...(await next.get("a/b", signal))]).toEqual([5]);
  });

  it("removes the staged files of crashed puts, and does not list them", async () => {
    const staging = join(dir, ".staging");
    const earlier = join(staging, stagedFileName({ host: hostname(), pid: process.pid }, Uint8Array.of(1)));
    const other = join(staging, stagedFileName({ host: "another-host", pid: 7 }, Uint8Array.of(2)));
    for (const path of [earlier, other]) await writeFile(path, "half a segm");
    const beforeStart = new Date(performance.timeOrigin - 1000);
    await utimes(earlier, beforeStart, beforeStart);
    for await (const entry of store.list("", {}, signal)) expect(entry).toBe("nothing is listed");

    await newStore(dir).start(signal);
    expect((await readdir(staging)).map((name) => join(staging, name))).toEqual([other]);
  });

  it("protects staged files from other users of the machine", async () => {
    expect((await stat(join(dir, ".staging"))).mode & 0o777).toBe(0o700);
  });

  it("leaves no object, folder or staged file behind when the caller gives up", async () => {
    const controller = new AbortController();
    const reason = new CanceledError("the caller went away");
    const put = store.put("a/b", new Uint8Array(8 << 20), {}, controller.signal);
    controller.abort(reason);
    await expect(put).rejects.toBe(reason);
    await store[Symbol.asyncDispose]();
    await expect(store.head("a/b", signal)).rejects.toThrow(ObjectNotFoundError);
    expect(await readdir(dir)).toEqual([".staging"]);
    expect(await readdir(join(dir, ".staging"))).toEqual([]);
  });

  it("does not show empty folders as prefixes", async () => {
    await mkdir(join(dir, "blocks/1/acme"), { recursive: true });
    await store.put("segments/1/x", Uint8Array.of(1), {}, signal);
    const prefixes: unknown[] = [];
    for await (const entry of store.list("", { delimiter: "/" }, signal)) prefixes.push(entry);
    expect(prefixes).toEqual([{ type: "prefix", prefix: "segments/" }]);
  });

  it("removes the folder of the last object, and creates it again when needed", async () => {
    await store.put("a/b/c", Uint8Array.of(1), {}, signal);
    await store.delete("a/b/c", signal);
    await expect(stat(join(dir, "a/b"))).rejects.toMatchObject({ code: "ENOENT" });
    await store.put("a/b/c", Uint8Array.of(2), {}, signal);
    expect([...(await store.get("a/b/c", signal))]).toEqual([2]);
  });

  it("recovers when another process has removed a known folder", async () => {
    await store.put("a/b/c", Uint8Array.of(1), {}, signal);
    await newStore(dir).delete("a/b/c", signal);
    await rm(join(dir, "a"), { recursive: true });
    await store.put("a/b/c", Uint8Array.of(2), { ifNoneMatch: "*" }, signal);
    expect([...(await store.get("a/b/c", signal))]).toEqual([2]);
  });

  it.each([
    { name: "missing", leave: (): Promise<unknown> => rm(dir, { recursive: true }) },
    { name: "an empty mount point", leave: () => rm(dir, { recursive: true }).then(() => mkdir(dir)) },
  ])("does not report an object as missing when the bucket's folder is $name", async ({ leave }) => {
    await store.put("a/b", Uint8Array.of(5), {}, signal);
    await leave();
    await expect(store.get("a/b", signal)).rejects.toThrow(UnavailableError);
  });

  it("continues after somebody has removed all empty folders, including the staging folder", async () => {
    await store.put("a/b", Uint8Array.of(5), {}, signal);
    const uses = [
      () => store.put("a/c", Uint8Array.of(1), {}, signal),
      () => store.checkAccess(signal),
      () => store.list("", {}, signal)[Symbol.asyncIterator]().next(),
    ];
    for (const use of uses) {
      await rm(join(dir, ".staging"), { recursive: true, force: true });
      await use();
    }
    await expect(store.get("a/d", signal)).rejects.toThrow(ObjectNotFoundError);
  });

  describeOnLinux("with a bad sector", () => {
    it("reports an unreadable object as corrupt if the disk works otherwise", async () => {
      await store.put("a/b", Uint8Array.of(5), {}, signal);
      // Simulate a bad sector by linking to /proc/self/mem. Linux lets us open this file, but
      // reading its first page fails with EIO.
      await symlink("/proc/self/mem", join(dir, "a/bad"));
      const read = (): Promise<unknown> => store.getRange("a/bad", { offset: 0, length: 1 }, signal);
      await expect(read()).rejects.toThrow(DataLossError);
      expect(await readdir(join(dir, ".staging"))).toEqual([]);
      await rm(join(dir, ".staging"), { recursive: true });
      await writeFile(join(dir, ".staging"), "a file in place of the folder, so that writes fail");
      await expect(read()).rejects.toThrow(UnavailableError);
    });
  });

  it("reports no access while segments cannot be written, and ignores unrelated files", async () => {
    const segments = join(dir, "segments");
    await writeFile(segments, "a file in place of the folder");
    await expect(store.checkAccess(signal)).rejects.toThrow(DomainError);
    await rm(segments);
    await store.checkAccess(signal);
    await store.put("segments/1/anonymous/x/block.bin", Uint8Array.of(1), {}, signal);
    await writeFile(join(segments, ".DS_Store"), "", { mode: 0o000 });
    await store.checkAccess(signal);
  });

  it.each(["1", "1/anonymous"])("reports no access while a file is in place of segments/%s", async (path) => {
    await store.put(`segments/${path}`, Uint8Array.of(1), {}, signal);
    await expect(store.checkAccess(signal)).rejects.toThrow(DomainError);
  });

  it("reports when a key is a folder", async () => {
    await store.put("a/b", Uint8Array.of(1), {}, signal);
    await expect(store.put("a", Uint8Array.of(1), {}, signal)).rejects.toThrow(FailedPreconditionError);
    await expect(store.put("a/b/c", Uint8Array.of(1), {}, signal)).rejects.toThrow(FailedPreconditionError);
  });

  it("distinguishes a missing bucket from a missing object, and recovers when the bucket is back", async () => {
    await store.put("a/b", Uint8Array.of(1), {}, signal);
    const list = (): Promise<unknown> => store.list("a/", {}, signal)[Symbol.asyncIterator]().next();
    const uses = [
      () => store.get("a/b", signal),
      () => store.head("a/b", signal),
      () => store.put("a/c", Uint8Array.of(1), {}, signal),
      () => store.checkAccess(signal),
      list,
      () => store.list("", {}, signal)[Symbol.asyncIterator]().next(),
    ];
    await rename(dir, `${dir}-elsewhere`);
    // Simulate an unmounted disk, which leaves an empty folder at its mount point.
    await mkdir(dir);
    for (const use of uses) await expect(use()).rejects.toThrow(BucketGoneError);
    expect(await readdir(dir)).toEqual([]);
    await rm(dir, { recursive: true });
    for (const use of uses) await expect(use()).rejects.toThrow(BucketGoneError);
    await rename(`${dir}-elsewhere`, dir);
    await store.checkAccess(signal);
    expect(await list()).toMatchObject({ value: { key: "a/b" } });
    expect(await readdir(join(dir, ".staging"))).toEqual([]);
  });

  it("is unavailable when its folder is unusable, and names no paths", async () => {
    await rm(join(dir, ".staging"), { recursive: true });
    await writeFile(join(dir, ".staging"), "not a folder");
    const failure = await store.checkAccess(signal).catch((error: unknown) => error);
    expect(String(failure)).not.toContain(dir);
    await rm(join(dir, ".staging"));
    await expect(store.checkAccess(signal)).rejects.toThrow(UnavailableError);
  });
});

function newStore(dir: string): FilesystemObjectStore {
  return new FilesystemObjectStore({ dir }, { clock: systemClock, random: seededRandom(performance.now()) });
}
