import { openAsBlob } from "node:fs";
import { basename } from "node:path";
import { DebugInfoLevel } from "@hearth/elf";
import { failureText } from "@hearth/errors";
import { DebuginfoService, FileMetadata_Type } from "@hearth/proto/debuginfo/v1alpha1";
import { DEBUG_UPLOAD_REASONS } from "@hearth/reports/text/api";
import { retry, throwIfAborted, type Clock, type Random } from "@hearth/runtime";
import { RETRIES, type ServerApi } from "../../client/server-api.ts";
import type { DebugFile } from "./find-files.ts";

export interface UploadDeps {
  readonly api: ServerApi;
  readonly clock: Clock;
  readonly random: Random;
  readonly out: { write(text: string): unknown };
}

const { shouldInitiateUpload, uploadFinished } = DebuginfoService.method;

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
    const offer = await withRetries(() => api.call(shouldInitiateUpload, { file }, signal));
    out.write(`[${index + 1}/${files.length}] ${path} (${gnuBuildId}, ${(sizeBytes / 1e6).toFixed(1)} MB): `);
    if (!offer.shouldInitiateUpload) {
      const exists =
        offer.reason === DEBUG_UPLOAD_REASONS.exists ||
        offer.reason === DEBUG_UPLOAD_REASONS.exists_without_lines;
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
