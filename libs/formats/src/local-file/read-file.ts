import { NotFoundError } from "@hearth/errors";

import type { FileFormat } from "../formats.ts";
import type { Demangle } from "../normalize/function-names.ts";
import { readProfileFile, type ProfileFile, type ReadOptions } from "../read-profile-file.ts";
import { callTreesOf, type TypedCallTree } from "../stacks/call-trees.ts";
import { pushedProfiles, unwrap } from "./unwrap.ts";

export interface FileOptions extends Pick<ReadOptions, "formatOption"> {
  /** Overrides format detection. */
  readonly format?: FileFormat | undefined;
  /** Whether the file is the result of a Hearth query. See `NormalizeOptions.isQueryResult`. */
  readonly isQueryResult?: boolean;
  readonly demangle?: Demangle;
}

export interface FileContent {
  readonly format: FileFormat;
  /** One profile for each sample type that has samples. */
  readonly profiles: readonly TypedCallTree[];
  readonly warnings: readonly string[];
  /** The warnings which say that a part of the file was lost. */
  readonly losses: readonly string[];
}

/**
 * Reads a file as the server would. The file may also be a saved request body from an agent.
 *
 * @throws {InvalidArgumentError} if the file is unreadable.
 * @throws {NotFoundError} if it has no samples.
 */
export async function readFile(
  blob: Blob,
  { format, formatOption, isQueryResult, demangle }: FileOptions = {},
): Promise<FileContent> {
  const content = await unwrap(blob);
  const warnings: string[] = [];
  const losses: string[] = [];
  const file =
    (format === undefined ? await readPush(content) : undefined) ??
    readProfileFile(content, {
      stated: format,
      formatOption,
      fileName: blob instanceof File ? blob.name : undefined,
      fillLabelsUpTo: Infinity,
      warn: (message, kind) => {
        warnings.push(message);
        if (kind === "loss") losses.push(message);
      },
    });
  const { trees, warnings: omissions } = callTreesOf(file, { isQueryResult, demangle });
  warnings.push(...omissions);
  if (trees.length === 0) throw new NotFoundError(warnings[0] ?? "There are no samples.");
  return { format: file.format, profiles: trees, warnings, losses };
}

async function readPush(content: Uint8Array): Promise<ProfileFile | undefined> {
  const parts = [];
  for (const profile of pushedProfiles(content))
    parts.push({ kind: "", pprof: await unwrap(new Blob([profile.slice()])) });
  return parts.length > 0 ? { format: "pprof", parts } : undefined;
}
