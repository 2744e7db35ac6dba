import { readFileSync } from "node:fs";
import { MAX_TIMER_MS } from "@hearth/runtime";
import { SettingsError, targetWarnings } from "@hearth/config";
import { planTracing } from "@hearth/telemetry";
import { failureText } from "./failure-text.ts";
import { ignoreOutputErrors } from "./ignore-output-errors.ts";
import { MaintenanceSocket } from "./maintenance/maintenance-socket.ts";
import { readSettings } from "./read-settings.ts";
import { runServer } from "./run-server.ts";
import { schemas } from "./settings.ts";

/**
 * The extra time allowed during shutdown for storing accepted profiles, on top of the time allowed
 * for requests to finish. If shutdown takes longer than both periods combined, the process is
 * forced to exit.
 */
const FLUSH_TIMEOUT_MS = 60_000;

/**
 * Reads the settings and runs the server until it receives SIGINT or SIGTERM. The process exits
 * with 0 after a clean shutdown, 1 on failure or 2 if the settings are invalid.
 */
async function main(): Promise<number> {
  let config: { path: string; text: string } | undefined;
  const readFile = (path: string): string => {
    config = { path, text: readFileSync(path, "utf8") };
    return config.text;
  };
  const outcome = readSettings(schemas, { argv: process.argv.slice(2), env: process.env, readFile });
  if (outcome.type === "print") {
    process.stdout.write(outcome.text);
    return 0;
  }
  const stop = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => stop.abort());
  const { shutdownDelayMs, shutdownDrainTimeoutMs, target } = outcome.settings.process;
  const limitMs =
    shutdownDelayMs +
    shutdownDrainTimeoutMs +
    outcome.settings.server.gracefulShutdownTimeoutMs +
    FLUSH_TIMEOUT_MS;
  stop.signal.addEventListener("abort", () => forceExitAfter(limitMs));
  const tracing = outcome.settings.tracing.enabled ? planTracing(process.env) : undefined;
  await using maintenance = new MaintenanceSocket();
  const socketWarnings = await maintenance.open(outcome.settings, config, process);
  const warnings = [...outcome.warnings, ...targetWarnings(target), ...socketWarnings];
  return await runServer(outcome.settings, { warnings, tracing, maintenance }, stop.signal);
}

/**
 * Forces the process to exit after `limitMs`, in case shutdown hangs or something keeps the event
 * loop alive afterwards.
 */
function forceExitAfter(limitMs: number): void {
  const exit = (): void => {
    process.stderr.write(`hearth: shutdown did not finish within ${limitMs / 1000} s; exiting\n`);
    process.exit(1);
  };
  setTimeout(exit, Math.min(limitMs, MAX_TIMER_MS)).unref();
}

function describe(error: unknown): string {
  const { code, port } = error as NodeJS.ErrnoException & { port?: number };
  if (code === "EADDRINUSE")
    return `port ${port} is already in use: choose another with -server.http-listen-port (or -server.grpc-listen-port)`;
  return failureText(error);
}

ignoreOutputErrors(process);
try {
  process.exitCode = await main();
} catch (error) {
  process.stderr.write(`hearth: ${describe(error)}\n`);
  process.exitCode = error instanceof SettingsError ? 2 : 1;
}
