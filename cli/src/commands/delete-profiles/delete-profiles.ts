import { userInfo } from "node:os";
import { resolve } from "node:path";
import { FailedPreconditionError } from "@hearth/errors";
import { systemClock, systemRandom } from "@hearth/runtime";
import { Agent, fetch } from "undici";
import { stopSignal, UsageError, type Invocation } from "../../command.ts";
import { DEFAULT_URL, readToken, tlsOptions } from "../../client/connection.ts";
import { DELETE_HELP, readDeleteArguments } from "./delete-arguments.ts";
import { DeletionApi } from "./deletion-api.ts";
import { runDelete } from "./run-delete.ts";

/** Requests a deletion, or lists earlier ones. */
export async function run({ argv, host }: Invocation): Promise<number> {
  const parsed = readDeleteArguments(argv, userInfo().username);
  if (parsed.type === "help") {
    host.stdout.write(DELETE_HELP);
    return 0;
  }
  if (parsed.type === "wrong") throw new UsageError(parsed.problem);
  const stop = stopSignal(host);
  const { url, pid, tenant } = parsed.server;
  const token = readToken(parsed.credentials, host.env);
  const found = url === undefined ? await findAddress(pid, host) : { url };
  const dispatcher = new Agent({ connect: tlsOptions(parsed.credentials, found.certPath) });
  await using _ = { [Symbol.asyncDispose]: () => dispatcher.destroy() };
  const api = new DeletionApi({ url: found.url, tenant, token }, (address, request) =>
    fetch(address, { ...request, dispatcher }),
  );
  const deps = { api, clock: systemClock, random: systemRandom, out: host.stdout };
  return await runDelete(parsed.task, deps, stop);
}

async function findAddress(
  pid: string | undefined,
  host: NodeJS.Process,
): Promise<{ url: string; certPath?: string }> {
  // These modules load the settings of every service, which a command with --url does not need.
  const { commandSchemas: schemas } = await import("../../settings/command-settings.ts");
  const { findServer, settingsOfServer } = await import("../../settings/find-server.ts");
  const argv = pid === undefined ? [] : [`-server-pid=${pid}`];
  const { server } = await findServer({ schemas, argv }, host, ({ deletionUrl }) => deletionUrl !== "");
  if (server?.deletionUrl === "") {
    throw new FailedPreconditionError(
      `this server has not started yet or runs no query frontend; run the command beside a query frontend: pid=${server.pid}`,
    );
  }
  if (!server?.deletionUrl.startsWith("https:")) return { url: server?.deletionUrl ?? DEFAULT_URL };
  const { certPath } = settingsOfServer(server).httpTls;
  return { url: server.deletionUrl, certPath: resolve(server.workingDirectory, certPath) };
}
