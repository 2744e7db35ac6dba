import { createHash } from "node:crypto";
import { openAsBlob } from "node:fs";
import { open, readdir, stat } from "node:fs/promises";
import { basename, join } from "node:path";

import { fileProblem } from "@hearth/config/files";
import { DebugInfoLevel, debugInfoLevelOf, readBuildIds, readElf, type RangeSource } from "@hearth/elf";
import { CanceledError, failureText, InvalidArgumentError } from "@hearth/errors";
import { DebuginfoService, FileMetadata_Type } from "@hearth/proto/debuginfo/v1alpha1";
import { FILE_EXISTS_HEADER } from "@hearth/reports/text/api";
import { retry, systemClock, systemRandom, throwIfAborted, type Clock, type Random } from "@hearth/runtime";
import { Argument } from "commander";

import { connect, serverOptions, type ServerFlags } from "../client/connection.ts";
import { RETRIES, type ServerApi } from "../client/server-api.ts";
import { EXIT, stopSignal, UsageError } from "../command.ts";
import { defineCommand } from "../define-command.ts";

export interface UploadDeps {
  readonly api: ServerApi;
  readonly clock: Clock;
  readonly random: Random;
  readonly out: { write(text: string): unknown };
}

const { shouldInitiateUpload, uploadFinished } = DebuginfoService.method;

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

export const run = defineCommand<ServerFlags>({
  description:
    "Uploads binaries and debug files, so that the addresses in their profiles get names (docs/guides/debug-files.md). Files that the server already has are skipped.",
  arguments: [new Argument("<paths...>", "ELF files, or folders to search for them")],
  options: serverOptions("write"),
  examples: ["debuginfo upload build/shop", "debuginfo upload /usr/lib/debug"],
  async run(paths, flags, context) {
    const { host, pathOf, terminal } = context;
    const api = connect(flags, "write", context);
    const files = await findDebugFiles(paths.map(pathOf));
    if (files.length === 0)
      throw new UsageError(`found no executable, library or debug file in ${paths.join(", ")}`);
    const deps = { api, clock: systemClock, random: systemRandom, out: terminal.lines };
    const counts = await uploadFiles(files, deps, stopSignal(host, new CanceledError("stopped")));
    terminal.result(counts);
    return counts.failed > 0 ? EXIT.failure : EXIT.success;
  },
});

/**
 * Offers each file by its build ID, uploads it if the server accepts, and prints the outcome.
 *
 * @throws if the server cannot be reached or rejects an offer, because that would affect all files.
 */
export async function uploadFiles(
  files: readonly DebugFile[],
  deps: UploadDeps,
  signal: AbortSignal,
): Promise<Record<"uploaded" | "skipped" | "failed", number>> {
  const { api, out } = deps;
  const withRetries = <T>(call: () => Promise<T>): Promise<T> => retry(call, RETRIES, deps, signal);
  const counts = { uploaded: 0, skipped: 0, failed: 0 };
  for (const [index, { path, sizeBytes, buildId: gnuBuildId, hash, hasCode, detail }] of files.entries()) {
    const type = hasCode ? FileMetadata_Type.EXECUTABLE_FULL : FileMetadata_Type.EXECUTABLE_NO_TEXT;
    const file = { gnuBuildId, otelFileId: hash, name: basename(path), type };
    const { message: offer, headers } = await withRetries(() =>
      api.callWithHeaders(shouldInitiateUpload, { file }, signal),
    );
    out.write(`[${index + 1}/${files.length}] ${path} (${gnuBuildId}, ${(sizeBytes / 1e6).toFixed(1)} MB): `);
    if (!offer.shouldInitiateUpload) {
      const exists = headers.get(FILE_EXISTS_HEADER) === "true";
      counts[exists ? "skipped" : "failed"]++;
      out.write(exists ? "the server has it\n" : `declined: ${offer.reason}\n`);
      continue;
    }
    try {
      const body = await openAsBlob(path);
      await withRetries(() => api.post(`${DebuginfoService.typeName}/Upload/${gnuBuildId}`, body, signal));
      await withRetries(() => api.call(uploadFinished, { gnuBuildId }, signal));
      counts.uploaded++;
      out.write(
        detail >= DebugInfoLevel.goTable
          ? "uploaded\n"
          : "uploaded, but it has no DWARF; build with -g for lines\n",
      );
    } catch (error) {
      out.write(`failed: ${failureText(error)}\n`);
      throwIfAborted(signal);
      counts.failed++;
    }
  }
  out.write(`${counts.uploaded} uploaded, ${counts.skipped} already there, ${counts.failed} failed\n`);
  return counts;
}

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
