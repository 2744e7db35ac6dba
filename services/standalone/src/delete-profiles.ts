import { userInfo } from "node:os";
import { DomainError, FailedPreconditionError } from "@hearth/errors";
import { systemClock, systemRandom } from "@hearth/runtime";
import { DEFAULT_URL, DELETE_HELP, readDeleteArguments } from "./delete/delete-arguments.ts";
import { DeletionApi } from "./delete/deletion-api.ts";
import { runDelete } from "./delete/run-delete.ts";
import { ignoreOutputErrors } from "./ignore-output-errors.ts";

/**
 * Runs the `delete-profiles` command, which requests a deletion or lists earlier ones. Returns the
 * exit code: 0 on success, 1 on failure or 2 if the arguments are invalid.
 */
async function main(): Promise<number> {
  const parsed = readDeleteArguments(process.argv.slice(2), userInfo().username);
  if (parsed.type === "help") {
    process.stdout.write(DELETE_HELP);
    return 0;
  }
  if (parsed.type === "wrong") {
    process.stderr.write(`delete-profiles: ${parsed.problem}\n`);
    return 2;
  }
  const stop = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => stop.abort());
  const { url, pid, tenant } = parsed.server;
  const api = new DeletionApi({ url: url ?? (await findUrl(pid)), tenant }, fetch);
  const deps = { api, clock: systemClock, random: systemRandom, out: process.stdout };
  return await runDelete(parsed.task, deps, stop.signal);
}

async function findUrl(pid: string | undefined): Promise<string> {
  // These modules load the settings of every service, which a command with --url does not need.
  const { commandSchemas: schemas } = await import("./maintenance/command-settings.ts");
  const { findServer } = await import("./maintenance/find-server.ts");
  const argv = pid === undefined ? [] : [`-server-pid=${pid}`];
  const { server } = await findServer({ schemas, argv }, process, ({ deletionUrl }) => deletionUrl !== "");
  if (server?.deletionUrl === "") {
    throw new FailedPreconditionError(
      `this server has not started yet or runs no query frontend; run the command beside a query frontend: pid=${server.pid}`,
    );
  }
  return server?.deletionUrl ?? DEFAULT_URL;
}

ignoreOutputErrors(process);
try {
  process.exitCode = await main();
} catch (error) {
  const text = error instanceof DomainError ? error.message : ((error as Error).stack ?? String(error));
  process.stderr.write(`delete-profiles: ${text}\n`);
  process.exitCode = 1;
}
