import { describe, expect, it } from "@jest/globals";
import { DiskError, diskErrorOf } from "@hearth/errors";
import { seededRandom } from "@hearth/runtime";
import { diskProblem } from "../disk/disk-watch.ts";
import { FaultyDirectory } from "../../test/support/faulty-directory.ts";
import { SimulatedNode } from "../../test/support/simulated-node.ts";

/**
 * System error codes that indicate a problem with accessing the disk, and do not imply that the
 * files are corrupt.
 */
const ERRNOS = ["EACCES", "EROFS", "ENOSPC", "EDQUOT", "EMFILE", "ENOTDIR", "EIO", "ENAMETOOLONG"] as const;

async function nodeWithSnapshot(): Promise<SimulatedNode> {
  const node = new SimulatedNode(seededRandom(1));
  await node.log.start();
  for (let n = 0; n < 10; n++) await node.propose(`command ${n}`);
  await node.takeSnapshot();
  await node.propose("after");
  await node.log[Symbol.asyncDispose]();
  return node;
}

describe("starting while the disk fails", () => {
  const folders = ["directory", "snapshots"] as const;
  it.each(ERRNOS.flatMap((errno) => folders.map((folder) => ({ errno, folder }))))(
    "fails with $errno on the $folder, changes nothing, and succeeds afterwards",
    async ({ errno, folder }) => {
      const node = await nodeWithSnapshot();
      const files = (): string[][] => [node.directory.names(), node.snapshots.names()];
      const before = files();
      node.boot();
      node[folder].reject(errno);
      const failure = await node.log.start().catch((error: unknown) => error);
      expect(diskErrorOf(failure, folder)).toMatchObject({ errno });
      expect(node.problems).toEqual([]);
      node[folder].reject();
      expect(files()).toEqual(before);
      node.boot();
      await node.log.start();
      expect(node.log.status().role).toBe("leader");
      expect(node.machine.applied).toHaveLength(11);
    },
  );
});

describe("a disk that fails a running node", () => {
  it.each(ERRNOS)(
    "with %s: the node rejects writes, serves reads, and continues after a restart",
    async (errno) => {
      const node = new SimulatedNode(seededRandom(2));
      await node.log.start();
      await node.propose("kept");
      node.kv.failAfter(0, errno);
      await expect(node.propose("lost")).rejects.toThrow("unknown");
      await expect(node.propose("later")).rejects.toThrow(errno);
      expect(node.log.isCutOffFromDisk).toBe(true);
      expect(await node.readIndex()).toBe(3);
      expect(node.machine.applied).toEqual(["kept"]);
      await node.log[Symbol.asyncDispose]();
      node.kv.failAfter(Infinity);
      node.boot();
      await node.log.start();
      expect(node.machine.applied[0]).toBe("kept");
      await expect(node.propose("new")).resolves.toBeGreaterThan(0);
    },
  );
});

describe("diskProblem", () => {
  const own = { path: "/data", ownFile: "hard-state", writesTestFile: true };

  async function folder(): Promise<FaultyDirectory> {
    const disk = new FaultyDirectory(seededRandom(3));
    await disk.open().create(own.ownFile);
    return disk;
  }

  it("accepts a writable disk, and leaves no files behind", async () => {
    const disk = await folder();
    expect(await diskProblem(disk.open(), own)).toBeUndefined();
    expect(disk.names()).toEqual([own.ownFile]);
  });

  it.each(ERRNOS)("reports %s together with the folder", async (errno) => {
    const disk = await folder();
    disk.reject(errno);
    const problem = await diskProblem(disk.open(), own);
    expect(problem).toBeInstanceOf(DiskError);
    expect(problem?.report).toContain("/data");
    expect(problem).toMatchObject({ errno });
  });

  it("leaves no files behind if its test write fails", async () => {
    const disk = await folder();
    disk.failAfter(1);
    await expect(diskProblem(disk.open(), own)).rejects.toThrow("input/output error");
    expect(disk.names()).toEqual([own.ownFile]);
  });

  it("detects that a different folder is mounted", async () => {
    const disk = new FaultyDirectory(seededRandom(4));
    expect((await diskProblem(disk.open(), own))?.message).toContain("files are missing");
  });
});
