import { levelledLogger, type LogEvent, type Logger, type LogLevel } from "../../src/logger.ts";

/** Creates a logger that records its events in the returned array. */
export function memoryLogger(level: LogLevel = "debug"): { logger: Logger; events: LogEvent[] } {
  const events: LogEvent[] = [];
  return { logger: levelledLogger(level, (event) => events.push(event)), events };
}
