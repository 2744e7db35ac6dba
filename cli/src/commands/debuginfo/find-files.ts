import { createHash } from "node:crypto";
import { open, readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { fileProblem } from "@hearth/config";
import { debugInfoLevelOf, readBuildIds, readElf, type DebugInfoLevel, type RangeSource } from "@hearth/elf";
import { InvalidArgumentError } from "@hearth/errors";
import { UsageError } from "../../command.ts";

export interface DebugFile {
  readonly path: string;
  readonly sizeBytes: number;
  /** The GNU build ID. A file without one is known by its hash, as in the eBPF profiler. */
  readonly buildId: string;
  readonly hash: string;
  readonly hasCode: boolean;
  readonly detail: DebugInfoLevel;
}

const HASHED_BYTES = 4096;

/**
 * Finds the ELF files at the given paths and in their folders. Of several files with one build ID,
 * only the one with the most detailed debug information is returned. Links within folders are not
 * followed.
 *
 * @throws {UsageError} if a path cannot be read, or names a file that is not an ELF file.
 */
export async function findDebugFiles(paths: readonly string[]): Promise<DebugFile[]> {
  const best = new Map<string, DebugFile>();
  for (const given of paths) {
    try {
      for (const file of await filesAt(given))
        if (file.detail > (best.get(file.buildId)?.detail ?? -1)) best.set(file.buildId, file);
    } catch (error) {
      throw new UsageError(
        error instanceof InvalidArgumentError
          ? `${given}: ${error.message}`
          : fileProblem("PATH", given, error),
      );
    }
  }
  return [...best.values()];
}

async function filesAt(path: string): Promise<DebugFile[]> {
  if (!(await stat(path)).isDirectory()) return describe(path);
  const entries = await readdir(path, { recursive: true, withFileTypes: true });
  const paths = entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
  const files: DebugFile[] = [];
  for (const each of paths.sort()) {
    try {
      files.push(...(await describe(each)));
    } catch (error) {
      // A build folder is full of other files.
      if (!(error instanceof InvalidArgumentError)) throw error;
    }
  }
  return files;
}

/** Returns nothing for an object file, whose addresses never appear in a profile. */
async function describe(path: string): Promise<DebugFile[]> {
  await using handle = await open(path);
  const { size: sizeBytes } = await handle.stat();
  const source: RangeSource = {
    sizeBytes,
    read: async (offset, length) => (await handle.read(Buffer.alloc(length), 0, length, offset)).buffer,
  };
  const elf = await readElf(source);
  if (elf.isRelocatable && elf.sections.some(({ name }) => name === ".text")) return [];
  const hash = await hashOf(source);
  const [buildId = hash] = await readBuildIds(elf);
  const hasCode = elf.sections.some(({ name, fileBytes }) => name === ".text" && fileBytes > 0);
  return [{ path, sizeBytes, buildId, hash, hasCode, detail: debugInfoLevelOf(elf) }];
}

/** Computes OpenTelemetry's `htlhash`, from the head, the tail and the length of a file. */
async function hashOf(source: RangeSource): Promise<string> {
  const length = Math.min(HASHED_BYTES, source.sizeBytes);
  const size = Buffer.alloc(8);
  size.writeBigUInt64BE(BigInt(source.sizeBytes));
  const ends = [await source.read(0, length), await source.read(source.sizeBytes - length, length)];
  return createHash("sha256")
    .update(Buffer.concat([...ends, size]))
    .digest("hex")
    .slice(0, 32);
}
