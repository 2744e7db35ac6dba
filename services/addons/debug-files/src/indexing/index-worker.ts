/** The worker thread code that turns a debug file into an index from addresses to frames. */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { buildIndex, createDemangler, DEMANGLER_FILE } from "@hearth/elf/build";
import { failureClassOf, InvalidArgumentError, ResourceExhaustedError } from "@hearth/errors";
import { openBucketHandle, type BucketHandle, type BuildLocation } from "@hearth/object-store";
import { FolderReader, openUpload, type Content, type IndexOutcome } from "@hearth/tenant-store/debug-files";
import { transferring, workerTask } from "@hearth/worker-pool";

export interface IndexTask {
  readonly build: BuildLocation;
  readonly content: Content;
  readonly memoryBytes: number;
  readonly namesOnly: boolean;
}

const MEMORY_SETTING = " (-symbolizer.index-memory)";
const demangle = createDemangler(readFileSync(createRequire(import.meta.url).resolve(DEMANGLER_FILE)));
/** This signal is never aborted. The pool cancels a task by terminating its thread instead. */
const { signal } = new AbortController();

/**
 * Indexes a file. An unusable file gives the outcome `failed`. The task throws only if the bucket
 * fails or the process runs out of memory.
 */
export const index = workerTask(async (task: IndexTask & { bucket: BucketHandle }) => {
  const outcome = await outcomeOf(task, task.bucket);
  return transferring(outcome, outcome.bytes ? [outcome.bytes.buffer] : []);
});

async function outcomeOf(
  { build, content, ...limits }: IndexTask,
  handle: BucketHandle,
): Promise<IndexOutcome> {
  const bucket = openBucketHandle(handle);
  const exceeded = (problem = "") => ({
    problem: problem + MEMORY_SETTING,
    exceededBytes: limits.memoryBytes,
  });
  try {
    const { bytes, coverage, hasLines, problem, missingSupplement, isOverBudget } = await buildIndex(
      new FolderReader(bucket, build, signal).open(content),
      { ...limits, demangle, openSupplement: (buildId) => openUpload(bucket, { ...build, buildId }, signal) },
    );
    const state = hasLines ? "full" : "names";
    return { state, bytes, coverage, problem, missingSupplement, ...(isOverBudget && exceeded(problem)) };
  } catch (error) {
    if (error instanceof InvalidArgumentError && failureClassOf(error) === "bad_input")
      return { state: "failed", problem: error.message };
    if (error instanceof ResourceExhaustedError) return { state: "failed", ...exceeded(error.message) };
    throw error;
  }
}
