import { mkdir, rename, rm, stat, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { gzipSync } from "node:zlib";

import { joinRuns, sumAggregates } from "@hearth/analysis";
import { FailedPreconditionError } from "@hearth/errors";
import { writeStacks } from "@hearth/formats/output/stacks";
import { ServerSource, type Source } from "@hearth/reports";
import { describeFileError } from "../file-error.ts";

export type StackFormat = "pprof" | "folded" | "speedscope";

/** Returns the format that a file's name asks for. The default is pprof, which loses the least. */
export function formatOfPath(path: string): StackFormat {
  if (/\.(?:folded|collapsed|txt)(?:\.gz)?$/u.test(path)) return "folded";
  return /\.json(?:\.gz)?$/u.test(path) ? "speedscope" : "pprof";
}

/** Encodes all samples of a source. pprof is always gzipped, as its specification asks. */
export async function encodeProfile(
  source: Source,
  format: StackFormat,
  isGzipped = false,
): Promise<Uint8Array> {
  if (format === "pprof" && source instanceof ServerSource) return gzipSync(await source.download());
  const runs = await source.runs();
  // The profiles (runs) get one call tree. Each aggregate has the values of one run, by node.
  const { tree, aggregates } = joinRuns(runs);
  const [, type = "", unit = ""] = source.type.id.split(":");
  const profile = {
    tree: { ...tree, self: sumAggregates(tree, aggregates) },
    sampleValue: runs[0]?.sampleValue ?? 0,
    type,
    unit,
  };
  const bytes = await writeStacks(profile, format === "folded" ? "collapsed" : format).bytes();
  return isGzipped || format === "pprof" ? gzipSync(bytes) : bytes;
}

/**
 * Replaces a file in one step, so that a build never reads half of it.
 *
 * @throws {FailedPreconditionError} if the file cannot be written.
 */
export async function saveFile(path: string, content: Uint8Array, pid: number): Promise<void> {
  const draft = `${path}.${pid}.tmp`;
  try {
    // A device or a pipe, such as /dev/stdout, must be written instead of replaced.
    if ((await stat(path).catch(() => undefined))?.isFile() === false) return await writeFile(path, content);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(draft, content);
    await rename(draft, path);
  } catch (cause) {
    await rm(draft, { force: true }).catch(() => undefined);
    throw cannotWrite(path, cause);
  }
}

export function cannotWrite(path: string, cause: unknown): Error {
  return new FailedPreconditionError(`cannot write ${path}: ${describeFileError(cause)}`, { cause });
}
