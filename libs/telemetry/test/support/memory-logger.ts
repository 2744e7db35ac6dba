import { Writable } from "node:stream";
import winston from "winston";

import type { LogEvent, Logger, LogLevel } from "../../src/logger.ts";
import { asLogger } from "../../src/winston-logger.ts";

/** Creates a logger that records its events in the returned array. */
export function memoryLogger(level: LogLevel = "debug"): { logger: Logger; events: LogEvent[] } {
  const events: LogEvent[] = [];
  const stream = new Writable({
    objectMode: true,
    write({ level, component, message, fields }: LogEvent, _encoding, done) {
      events.push({ level, component, message, fields: { ...fields } });
      done();
    },
  });
  const output = winston.createLogger({
    level,
    // The default format would serialize each event for nothing.
    format: winston.format((info) => info)(),
    transports: [new winston.transports.Stream({ stream })],
  });
  return { logger: asLogger(output), events };
}
