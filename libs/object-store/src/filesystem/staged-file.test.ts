import { HOUR_MS } from "@hearth/runtime/time-units";
import { describe, expect, it } from "@jest/globals";

import { isAbandoned, stagedFileName } from "./staged-file.ts";

const observer = {
  host: "writer-0.local",
  pid: 1,
  processStartMs: 10 * HOUR_MS,
  nowMs: 10.5 * HOUR_MS,
  isRunning: (pid: number) => pid === 42,
};
const recentlyMs = 10.4 * HOUR_MS;

describe("isAbandoned", () => {
  it.each([
    {
      name: "a put in progress in this process",
      owner: { host: "writer-0.local", pid: 1 },
      modifiedMs: recentlyMs,
      want: false,
    },
    {
      name: "an earlier process with the same id",
      owner: { host: "writer-0.local", pid: 1 },
      modifiedMs: 9.9 * HOUR_MS,
      want: true,
    },
    {
      name: "another running process on this host",
      owner: { host: "writer-0.local", pid: 42 },
      modifiedMs: recentlyMs,
      want: false,
    },
    {
      name: "a process that no longer runs",
      owner: { host: "writer-0.local", pid: 43 },
      modifiedMs: recentlyMs,
      want: true,
    },
    {
      name: "a recent file from another host",
      owner: { host: "writer-1", pid: 43 },
      modifiedMs: recentlyMs,
      want: false,
    },
    {
      name: "an old file from another host",
      owner: { host: "writer-1", pid: 43 },
      modifiedMs: 9.4 * HOUR_MS,
      want: true,
    },
  ])("$name: $want", ({ owner, modifiedMs, want }) => {
    expect(isAbandoned(stagedFileName(owner, Uint8Array.of(1, 255)), modifiedMs, observer)).toBe(want);
  });

  it.each(["note.txt", "", "a.b"])("does not remove a recent file with an unknown name: %j", (name) => {
    expect(isAbandoned(name, recentlyMs, observer)).toBe(false);
  });
});
