export type LogLevel = "debug" | "info" | "warn" | "error";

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
  /** Returns a logger whose events name `component`, instead of this logger's component. */
  child(component: string): Logger;
}

export interface LogEvent {
  readonly level: LogLevel;
  readonly component: string | undefined;
  readonly message: string;
  readonly fields: LogFields;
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
