import { usageError } from "../define-command.ts";

/** Parses the value of a flag into Unix milliseconds. */
export function timeOf(flag: string, text = "0"): number {
  const timeMs = /^\d+$/u.test(text)
    ? Number(text)
    : /^\d{4}-\d{2}-\d{2}T/u.test(text)
      ? Date.parse(text)
      : NaN;
  if (Number.isNaN(timeMs)) throw usageError(`${flag} is neither RFC 3339 nor Unix milliseconds: ${text}`);
  return timeMs;
}
