import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";

import type { Incident } from "./incidents.ts";

/** Returns the errors in the logs of all processes. */
export function readErrors(logsDir: string): Incident[] {
  return readdirSync(logsDir).flatMap((file) =>
    errorsIn(readFileSync(join(logsDir, file), "utf8"), basename(file, ".log")),
  );
}

/**
 * Returns the errors in a JSON log. No fault excuses a line that is not JSON, such as a warning of
 * Node, or one that names a programming error. These get a time before the run.
 */
export function errorsIn(log: string, source: string): Incident[] {
  return log.split("\n").flatMap((line) => {
    if (line === "") return [];
    const bug = [{ timeMs: 0, source, message: line }];
    if (!line.startsWith("{") || /\b(?:Type|Range|Reference|Assertion)Error\b/u.test(line)) return bug;
    const { ts, level, msg, error } = JSON.parse(line) as {
      ts: string;
      level: string;
      msg: string;
      error?: string;
    };
    const message = error === undefined ? msg : `${msg}: ${error.split("\n")[0]}`;
    return level === "error" ? [{ timeMs: Date.parse(ts), source, message }] : [];
  });
}
