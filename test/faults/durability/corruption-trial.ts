import { join } from "node:path";

import type { Random } from "@hearth/runtime";

import { ServerDidNotStartError, ServerProcess, type ServerOptions } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { copyAndCorrupt, type Corruption } from "./corruption.ts";
import type { Ledger } from "./ledger.ts";
import { verify } from "./verify.ts";

/**
 * How the server behaved after one of its files was corrupted. Only the `offense` outcome fails the
 * test.
 */
export type Outcome =
  | { readonly type: "harmless" }
  /** The process refused to start and logged the reason. */
  | { readonly type: "refused to start"; readonly reason: string }
  /**
   * Some queries failed or returned a warning that data is missing. All other responses were
   * correct.
   */
  | { readonly type: "reported the loss"; readonly reason: string }
  | { readonly type: "offense"; readonly offenses: readonly string[] };

/**
 * Copies the server's data directory and corrupts one file in the copy. Then starts a server on the
 * copy and queries all the data.
 */
export async function tryCorruption(
  source: { readonly dir: string; readonly flags: readonly string[]; readonly ledger: Ledger },
  target: { readonly file: string; readonly corruption: Corruption },
  random: Random,
): Promise<Outcome> {
  const copy = temporaryFolder("corrupt");
  try {
    const dir = join(copy.path, "data");
    copyAndCorrupt(source.dir, dir, target, random);
    return await outcomeOf({ dir, flags: source.flags }, source.ledger);
  } finally {
    copy.remove();
  }
}

async function outcomeOf(options: ServerOptions, ledger: Ledger): Promise<Outcome> {
  const server = await ServerProcess.launch(options);
  try {
    // A server that cannot use its data may log an error and keep running without ever becoming
    // ready. We therefore also stop waiting as soon as an error is logged.
    await server.waitUntilReady({ orLogs: /level=error/u });
    const { offenses, rejections } = await verify(server.url, ledger);
    if (offenses.length > 0) return { type: "offense", offenses: offenses.slice(0, 5) };
    return rejections.length > 0
      ? { type: "reported the loss", reason: rejections[0]! }
      : { type: "harmless" };
  } catch (error) {
    if (!(error instanceof ServerDidNotStartError)) throw error;
    if (error.logs.trim() === "")
      return { type: "offense", offenses: ["the process exited without a message"] };
    return { type: "refused to start", reason: lastLine(error.logs) };
  } finally {
    await server.kill("SIGKILL");
  }
}

function lastLine(logs: string): string {
  return logs.trimEnd().split("\n").at(-1) ?? "";
}
