import { parseArgs } from "node:util";

export const DEFAULT_PORT = 4040;
/**
 * Hours of history to load first: the UI's default time range of three hours, the three hours
 * before it, and a margin because charts round their range to whole steps.
 */
export const RECENT_HOURS = 6.25;
const DEFAULT_HOURS = 28;
const MAX_HOURS = 168;

export const USAGE = `Usage: npm run demo -- [options]

Starts Hearth with the profiles of a fictional shop that has just shipped a slow release.
The data is kept in a temporary directory. Ctrl-C stops the server and removes the data.

  --port <number>    port to listen on (default: ${DEFAULT_PORT}, or a free port if that one is in use)
  --host <address>   127.0.0.1 (default), or 0.0.0.0 to accept connections from other machines
  --hours <number>   hours of history to load, up to ${MAX_HOURS} (default: ${DEFAULT_HOURS})
  -h, --help         print this text
`;

export interface Options {
  readonly port: number | undefined;
  readonly host: string;
  readonly hours: number;
  readonly help: boolean;
}

export function parseOptions(args: string[]): Options {
  const { values } = parseArgs({
    args,
    options: {
      port: { type: "string" },
      host: { type: "string", default: "127.0.0.1" },
      hours: { type: "string", default: String(DEFAULT_HOURS) },
      help: { type: "boolean", short: "h", default: false },
    },
  });
  if (!["127.0.0.1", "0.0.0.0"].includes(values.host))
    throw new Error(`--host must be 127.0.0.1 or 0.0.0.0, got "${values.host}"`);
  return {
    ...values,
    port: values.port === undefined ? undefined : parseCount("--port", values.port, 65_535),
    hours: parseCount("--hours", values.hours, MAX_HOURS),
  };
}

function parseCount(option: string, text: string, max: number): number {
  const value = Number(text);
  if (Number.isInteger(value) && value >= 1 && value <= max) return value;
  throw new Error(`${option} must be a whole number from 1 to ${max}, got "${text}"`);
}
