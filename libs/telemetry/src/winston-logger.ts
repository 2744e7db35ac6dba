import { Writable } from "node:stream";
import type { Clock } from "@hearth/runtime";
import winston from "winston";
import { formatLogLine, type LogFormat } from "./log-line.ts";
import type { LogEvent, Logger, LogLevel } from "./logger.ts";
import { activeTraceId } from "./spans.ts";

/**
 * The maximum number of lines to buffer. A full buffer is flushed without waiting for the next
 * iteration of the event loop.
 */
const BATCH_LINES = 64;
/** Key under which winston expects the formatted line. */
const LINE = Symbol.for("message");

/** Destination of log lines, such as `process.stderr`. */
export interface LogSink {
  /** Writes `text`, which consists of one or more complete lines. */
  write(text: string): unknown;
}

export interface RootLogger extends Logger {
  /** Writes out any buffered lines. Call this just before the process exits. */
  flush(): void;
}

/**
 * Creates the root logger of a process, backed by winston.
 *
 * Lines are buffered and flushed once per iteration of the event loop, or sooner if 64 lines
 * accumulate. Logging at the `error` level flushes immediately, so that the error is not lost if
 * the process dies.
 */
export function createLogger(
  settings: { readonly level: LogLevel; readonly format: LogFormat },
  deps: { readonly clock: Clock; readonly sink: LogSink },
): RootLogger {
  const batch = new LineBatch(deps.sink);
  const format = winston.format((info) => {
    const context = { unixMs: deps.clock.nowMs(), traceId: activeTraceId() };
    info[LINE] = formatLogLine(settings.format, info as typeof info & LogEvent, context);
    return info;
  });
  const output = winston.createLogger({
    level: settings.level,
    format: format(),
    transports: [new winston.transports.Stream({ stream: batch })],
  });
  return { ...asLogger(output), flush: () => batch.flush() };
}

/** Adapts a winston logger. Its formats and transports receive each entry as a {@link LogEvent}. */
export function asLogger(output: winston.Logger): Logger {
  // Winston formats an entry before it checks the level, so we ask it beforehand. The fields stay
  // in an object of their own, because winston gives a meaning to keys such as `message`.
  const method = (level: LogLevel): Logger[LogLevel] =>
    output.isLevelEnabled(level)
      ? (message, fields = {}) => void output.log({ level, message, fields })
      : () => undefined;
  return {
    isEnabled: (level) => output.isLevelEnabled(level),
    debug: method("debug"),
    info: method("info"),
    warn: method("warn"),
    error: method("error"),
    child: (component) => asLogger(output.child({ component })),
  };
}

/**
 * Buffers lines and writes them in batches. Never applies backpressure, since writes to standard
 * error are synchronous.
 */
class LineBatch extends Writable {
  readonly #sink: LogSink;
  #lines: string[] = [];
  #isScheduled = false;

  constructor(sink: LogSink) {
    super({ objectMode: true });
    this.#sink = sink;
  }

  override _write(entry: LogEvent & { [LINE]: string }, _encoding: BufferEncoding, done: () => void): void {
    this.#lines.push(`${entry[LINE]}\n`);
    if (entry.level === "error" || this.#lines.length >= BATCH_LINES) this.flush();
    else this.#schedule();
    done();
  }

  flush(): void {
    if (this.#lines.length === 0) return;
    const text = this.#lines.join("");
    this.#lines = [];
    this.#sink.write(text);
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.flush();
    });
  }
}
