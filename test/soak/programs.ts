/** Runs the programs in `examples/`, which push their profiles with the real SDKs. */
import { testToken } from "@hearth/auth/testing";
import { deadline, systemClock } from "@hearth/runtime";

import { DEFAULT_CACHE_DIR, install } from "../clients/installation.ts";
import { type RunnableSender, SENDERS } from "../clients/senders.ts";
import { runCommands } from "../clients/shell.ts";
import type { Day } from "./day.ts";

/** Version 1.1.0 is the slow one. The last release changes nothing. */
export const VERSIONS = ["1.0.0", "1.1.0", "1.1.1"] as const;

export interface Program {
  readonly service: string;
  readonly sender: RunnableSender;
  readonly dir: string;
}

export async function installPrograms(signal: AbortSignal): Promise<Program[]> {
  const programs: Program[] = [];
  for (const sender of SENDERS) {
    if (!("installation" in sender) || !sender.name.endsWith("-example")) continue;
    programs.push({
      service: sender.service!,
      sender,
      dir: await install(sender.installation, DEFAULT_CACHE_DIR, signal),
    });
  }
  return programs;
}

/**
 * Runs each version for a third of the day.
 *
 * @throws if the program ends by itself.
 */
export async function runReleases(
  { sender, dir }: Program,
  day: Day,
  url: string,
  signal: AbortSignal,
): Promise<void> {
  for (const [index, version] of VERSIONS.entries()) {
    const lengthMs = day.timeOf((24 * (index + 1)) / VERSIONS.length) - systemClock.nowMs();
    using release = deadline(lengthMs, systemClock, signal);
    const env = {
      APP_VERSION: version,
      ORDERS: String(1e9),
      PYROSCOPE_SERVER_ADDRESS: url,
      PYROSCOPE_BASIC_AUTH_USER: "apps",
      PYROSCOPE_BASIC_AUTH_PASSWORD: testToken("apps"),
    };
    // On a small machine, the programs must not take the processors from the cluster.
    const commands = sender.commands.map((command) => `renice -n 10 $$ > /dev/null; ${command}`);
    const outcome = await runCommands(commands, { dir, env, timeoutMs: 2 * lengthMs }, release.signal).catch(
      (error: Error) => error.message,
    );
    signal.throwIfAborted();
    if (!release.signal.aborted) throw new Error(`${sender.name} has ended: ${outcome}`);
  }
}
