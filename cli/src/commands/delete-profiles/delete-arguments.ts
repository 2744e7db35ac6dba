import { usageError } from "../../define-command.ts";

export type DeleteTask =
  | {
      readonly type: "delete";
      readonly selector: string;
      /** The start of the range to delete, in Unix milliseconds, or 0 for the oldest profile. */
      readonly startMs: number;
      /** The end of the range to delete, in Unix milliseconds, or 0 for the current time. */
      readonly endMs: number;
      readonly reason: string;
      readonly requestedBy: string;
      readonly isDryRun: boolean;
      readonly waits: boolean;
    }
  | { readonly type: "list" };

export interface DeleteFlags {
  readonly selector?: string;
  readonly from?: string;
  readonly to?: string;
  /** The earlier names of `from` and `to`. */
  readonly start?: string;
  readonly end?: string;
  readonly reason?: string;
  readonly by?: string;
  readonly dryRun?: boolean;
  readonly wait?: boolean;
  readonly list?: boolean;
}

/**
 * @param user - the name to record as the requester if `--by` is not given.
 * @throws {UsageError} if a flag is missing or invalid.
 */
export function parseDeleteTask(flags: DeleteFlags, user: string): DeleteTask {
  const {
    selector,
    reason = "",
    by: requestedBy = user,
    dryRun: isDryRun = false,
    wait: waits = false,
  } = flags;
  if (flags.list) return { type: "list" };
  if (selector === undefined) throw usageError("--selector is required; {} selects everything");
  if (reason === "" && !isDryRun) throw usageError("--reason is required: it is recorded for audits");
  const [startMs, endMs] = [
    timeOf("--from", flags.from ?? flags.start),
    timeOf("--to", flags.to ?? flags.end),
  ];
  return { type: "delete", selector, startMs, endMs, reason, requestedBy, isDryRun, waits };
}

/** A deletion cannot be undone, so its times must not depend on when the command runs. */
function timeOf(flag: string, text = "0"): number {
  const timeMs = /^\d+$/u.test(text)
    ? Number(text)
    : /^\d{4}-\d{2}-\d{2}T/u.test(text)
      ? Date.parse(text)
      : NaN;
  if (Number.isNaN(timeMs)) throw usageError(`${flag} is neither RFC 3339 nor Unix milliseconds: ${text}`);
  return timeMs;
}
