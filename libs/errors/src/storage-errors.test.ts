import { describe, expect, it } from "@jest/globals";

import { DiskError, diskErrorOf, withDiskErrors } from "./storage-errors.ts";

const systemError = (code: string, facts: object = {}): Error =>
  Object.assign(new Error(`${code}: something`), { code, ...facts });

describe("diskErrorOf", () => {
  it.each([
    "EACCES",
    "EPERM",
    "EROFS",
    "ENOSPC",
    "EDQUOT",
    "EMFILE",
    "ENFILE",
    "EIO",
    "ENOTDIR",
    "ENAMETOOLONG",
    "ESTALE",
  ])("recognizes %s anywhere in the chain of causes", (errno) => {
    const failure = new Error("outer", { cause: new Error("inner", { cause: systemError(errno) }) });
    expect(diskErrorOf(failure, "/data")).toMatchObject({ errno, path: "/data" });
  });

  it.each([
    { name: "a missing file", error: systemError("ENOENT", { syscall: "open" }) },
    { name: "a port that needs root", error: systemError("EACCES", { syscall: "listen" }) },
    { name: "a defect", error: new TypeError("undefined is not a function") },
    { name: "nothing", error: undefined },
  ])("ignores $name", ({ error }) => {
    expect(diskErrorOf(error, "/data")).toBeUndefined();
  });

  it("includes the path for operators, but not for clients", () => {
    const error = diskErrorOf(systemError("ENOSPC", { path: "/data/log" }), "/data");
    expect(error?.report).toBe(
      "cannot use /data/log: no space left on the disk: free some space or enlarge the disk (ENOSPC)",
    );
    expect(error?.message).not.toContain("/data");
  });

  it("recognizes a directory that cannot be created", async () => {
    const mkdir = systemError("EEXIST", { syscall: "mkdir", path: "/data" });
    await expect(withDiskErrors("/data", () => Promise.reject(mkdir))).rejects.toBeInstanceOf(DiskError);
  });
});
