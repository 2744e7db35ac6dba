import { MemoryLimitError } from "@hearth/errors";
import { expect, it } from "@jest/globals";
import type { CompactionJob } from "../jobs/job.ts";
import { type CompactionDeps, runCompaction } from "./run-compaction.ts";

const error = new MemoryLimitError({ usedBytes: 2, limitBytes: 1 });

function runOutOfMemory(sourceCount: number): Promise<unknown> {
  const job = { sources: Array.from({ length: sourceCount }) } as unknown as CompactionJob;
  const deps = { merger: { merge: () => Promise.reject(error) } } as unknown as CompactionDeps;
  return runCompaction(job, deps, new AbortController().signal);
}

it("fails a job that runs out of memory only if splitting it could help", async () => {
  await expect(runOutOfMemory(2)).rejects.toBe(error);
  await expect(runOutOfMemory(1)).resolves.toMatchObject({ type: "returned", why: "memory" });
});
