import { NotFoundError, problemOf } from "@hearth/errors";

import type { Place } from "../detect/format-advice.ts";
import type { FileFormat } from "../formats.ts";
import type { Demangle } from "../normalize/function-names.ts";
import { FormatError } from "../parsed/format-error.ts";
import { readProfileFile, type ProfileFile } from "../read-profile-file.ts";
import { callTreesOf, type CallTrees, type TypedCallTree } from "../stacks/call-trees.ts";
import type { MeasurementOptions } from "../stacks/measurements.ts";
import { pushedProfiles, unwrap } from "./unwrap.ts";

export { formatForUpload, isProfile } from "./inspect-file.ts";

export interface FileOptions {
  /** Decides how errors word their advice. By default, it is the browser. */
  readonly place?: Exclude<Place, "request">;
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
  { format, place = "browser", isQueryResult, demangle }: FileOptions = {},
): Promise<FileContent> {
  const content = await unwrap(blob);
  const warnings: string[] = [];
  const losses: string[] = [];
  const file =
    (format === undefined ? await readPush(content) : undefined) ??
    readProfileFile(content, {
      stated: format,
      place,
      fileName: blob instanceof File ? blob.name : undefined,
      fillLabelsUpTo: Infinity,
      warn: (message, kind) => {
        warnings.push(message);
        if (kind === "loss") losses.push(message);
      },
    });
  const { trees, warnings: omissions } = treesOf(file, { isQueryResult, demangle });
  warnings.push(...omissions);
  if (trees.length === 0) throw new NotFoundError(warnings[0] ?? "There are no samples.");
  return { format: file.format, profiles: trees, warnings, losses };
}

/** Files are decoded by the code that serves requests, whose settings and remedies don't all fit here. */
function treesOf(file: ProfileFile, options: MeasurementOptions): CallTrees {
  try {
    return callTreesOf(file, options);
  } catch (cause) {
    if (!(cause instanceof FormatError)) throw cause;
    const problem = problemOf(cause.rejection).replace(" (follows -memory-limit)", "");
    const remedy =
      file.format === "pprof" ? "it may be truncated, or in another format" : cause.rejection.remedy;
    throw new FormatError(problem, remedy, { cause });
  }
}

async function readPush(content: Uint8Array): Promise<ProfileFile | undefined> {
  const parts = [];
  for (const profile of pushedProfiles(content))
    parts.push({ kind: "", pprof: await unwrap(new Blob([profile.slice()])) });
  return parts.length > 0 ? { format: "pprof", parts } : undefined;
}
