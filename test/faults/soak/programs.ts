/** Runs the programs in `examples/`, which push their profiles with the real SDKs. */
import { testToken } from "@hearth/auth/testing";
import { childController, systemClock } from "@hearth/runtime";

import { DEFAULT_CACHE_DIR, install } from "../../interop/clients/installation.ts";
import { type RunnableSender, SENDERS } from "../../interop/clients/senders.ts";
import { runCommands } from "../../interop/clients/shell.ts";
import type { Day } from "./day.ts";

export const RELEASE_HOUR = 11.5;

/** The second version is slow. Even in the short form, each runs long enough for a finding. */
const RELEASES = [
  { version: "1.0.0", untilHour: RELEASE_HOUR },
  { version: "1.1.0", untilHour: 24 },
] as const;

/**
 * On a small machine, the programs must not take the processors from the cluster. Each runs in a
 * session of its own, and many kernels share time between sessions first. With a niceness of 10, the
 * four programs still took about half a core.
 */
const LOW_PRIORITY = "renice -n 15 $$; echo 15 > /proc/self/autogroup || true";

export interface Program {
  readonly service: string;
  readonly sender: RunnableSender;
  readonly dir: string;
}

export async function installPrograms(signal: AbortSignal): Promise<Program[]> {
  const programs: Program[] = [];
  for (const sender of SENDERS) {
    if (!("expectations" in sender) || !sender.name.endsWith("-example")) continue;
    programs.push({
      service: sender.service!,
      sender,
      dir: await install(sender.installation, DEFAULT_CACHE_DIR, signal),
    });
  }
  return programs;
}

/**
 * Runs one version after the other.
 *
 * @throws if the program ends by itself.
 */
export async function runReleases(
  { sender, dir }: Program,
  day: Day,
  url: string,
  signal: AbortSignal,
): Promise<void> {
  for (const { version, untilHour } of RELEASES) {
    const endMs = day.timeOf(untilHour);
    const lengthMs = endMs - systemClock.nowMs();
    using release = childController(signal);
    // A `deadline` would come late on a busy machine, because it doesn't count stalls.
    const stop = (): void => release.abort();
    day.until(endMs).then(stop, stop);
    const env = {
      APP_VERSION: version,
      ORDERS: String(1e9),
      PYROSCOPE_SERVER_ADDRESS: url,
      PYROSCOPE_BASIC_AUTH_USER: "apps",
      PYROSCOPE_BASIC_AUTH_PASSWORD: testToken("apps"),
    };
    const commands = sender.commands.map((command) => `${LOW_PRIORITY}; ${command}`);
    const outcome = await runCommands(commands, { dir, env, timeoutMs: 2 * lengthMs }, release.signal).catch(
      (error: Error) => error.message,
    );
    signal.throwIfAborted();
    if (!release.signal.aborted) throw new Error(`${sender.name} has ended: ${outcome}`);
  }
}
