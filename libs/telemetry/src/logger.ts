/** All log levels, from least to most severe. */
export const LOG_LEVELS = ["debug", "info", "warn", "error"] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

/**
 * The structured fields of a log event, with keys in lowerCamelCase. An `Error` value is logged
 * together with its causes, and a `bigint` is logged in decimal.
 */
export type LogFields = Readonly<Record<string, unknown>>;

/**
 * A structured logger. Each event has a constant message, and any variable data goes in its fields.
 * Logging never throws, no matter what the fields contain.
 *
 * Events that occur for every profile must use the `debug` level. If the fields are expensive to
 * compute, check `isEnabled` first.
 */
export interface Logger {
  isEnabled(level: LogLevel): boolean;
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
  /**
   * Returns a child logger that inherits this logger's fields and also adds `component` and
   * `fields` to every event.
   */
  child(component: string, fields?: LogFields): Logger;
}

export interface LogEvent {
  readonly level: LogLevel;
  readonly component: string | undefined;
  readonly message: string;
  readonly fields: LogFields;
}

/**
 * Creates a logger that passes events at or above `level` to `write`.
 *
 * We filter by level here because Winston formats a line before it checks the level, which would
 * make suppressed events as expensive as logged events.
 */
export function levelledLogger(level: LogLevel, write: (event: LogEvent) => void): Logger {
  const lowest = LOG_LEVELS.indexOf(level);
  const enabled = (candidate: LogLevel): boolean => LOG_LEVELS.indexOf(candidate) >= lowest;
  const isOn = { debug: enabled("debug"), info: enabled("info"), warn: enabled("warn"), error: true };

  const make = (component: string | undefined, bound: LogFields): Logger => {
    const log = (level: LogLevel, message: string, fields: LogFields | undefined): void => {
      if (isOn[level]) write({ level, component, message, fields: fields ? { ...bound, ...fields } : bound });
    };
    return {
      isEnabled: (level) => isOn[level],
      debug: (message, fields) => log("debug", message, fields),
      info: (message, fields) => log("info", message, fields),
      warn: (message, fields) => log("warn", message, fields),
      error: (message, fields) => log("error", message, fields),
      child: (component, fields) => make(component, { ...bound, ...fields }),
    };
  };
  return make(undefined, {});
}

/** A logger that discards all events. */
export const noopLogger: Logger = {
  isEnabled: () => false,
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  child: () => noopLogger,
};
