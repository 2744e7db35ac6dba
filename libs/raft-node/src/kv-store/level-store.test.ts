import { describe, expect, it } from "@jest/globals";

import { levelDiskError } from "./level-store.ts";

const levelError = (message: string, code = "LEVEL_IO_ERROR"): Error =>
  Object.assign(new Error(message), { code });

describe("levelDiskError", () => {
  it.each([
    { text: "No space left on device", code: "ENOSPC" },
    { text: "Read-only file system", code: "EROFS" },
    { text: "Permission denied", code: "EACCES" },
    { text: "Too many open files", code: "EMFILE" },
    { text: "Disk quota exceeded", code: "EDQUOT" },
    { text: "Input/output error", code: "EIO" },
    { text: "an unknown message", code: "EIO" },
  ])("reads $code from “$text”", ({ text, code }) => {
    const error = levelDiskError(levelError(`IO error: /data/a: b/000035.log: ${text}`));
    expect(error).toMatchObject({ code, path: "/data/a: b/000035.log" });
  });

  it.each([
    { name: "a missing file", error: levelError("IO error: /a/1.ldb: No such file or directory") },
    { name: "corrupt data", error: levelError("Corruption: bad block", "LEVEL_CORRUPTION") },
    { name: "a value that is not an error", error: "no" },
  ])("returns undefined for $name", ({ error }) => {
    expect(levelDiskError(error)).toBeUndefined();
  });
});
