import { userInfo } from "node:os";
import { resolve } from "node:path";
import { FailedPreconditionError } from "@hearth/errors";
import { systemClock, systemRandom } from "@hearth/runtime";
import { Option } from "commander";
import { openConnection, serverOptions, type ServerFlags } from "../../client/connection.ts";
import { ServerApi } from "../../client/server-api.ts";
import { DEFAULT_URL, urlVariable } from "../../client/server-variables.ts";
import { EXIT, stopSignal } from "../../command.ts";
import { defineCommand } from "../../define-command.ts";
import { parseDeleteTask, type DeleteFlags } from "./delete-arguments.ts";
import { runDelete } from "./run-delete.ts";

export const run = defineCommand<DeleteFlags & ServerFlags & { serverPid?: string }>({
  description:
    "Deletes profiles of a tenant. Queries no longer return them once the command has finished; their bytes are removed from the bucket some time later (docs/operations/delete-profiles.md). This cannot be undone.",
  options: [
    new Option("--selector <selector>", "the series to delete; {} selects all"),
    new Option("--from <time>", "the start, in RFC 3339 or Unix milliseconds (default: the oldest profile)"),
    new Option("--to <time>", "the end, which is excluded (default and maximum: now)"),
    new Option("--start <time>").hideHelp().conflicts("from"),
    new Option("--end <time>").hideHelp().conflicts("to"),
    new Option("--reason <text>", "why, recorded for audits"),
    new Option("--by <name>", "who asks, recorded for audits (default: your user name)"),
    new Option("--dry-run", "only show how much would be deleted"),
    new Option(
      "--wait",
      "show progress until the bytes are removed; Ctrl-C stops waiting, but not the deletion",
    ),
    new Option("--list", "list the tenant's deletions, newest first"),
    ...serverOptions("delete"),
    new Option("--server-pid <pid>", "the server's process ID, if several run on this machine").helpGroup(
      "Server:",
    ),
  ],
  examples: [
    `delete-profiles --selector '{service_name="shop"}' --dry-run`,
    `delete-profiles --selector '{}' --reason "customer left" --wait`,
    "delete-profiles --list",
  ],
  notes: ["Without --url and HEARTH_URL, the command looks for a server that runs on this machine."],
  async run(_, flags, context) {
    const { host, terminal } = context;
    const task = parseDeleteTask(flags, userInfo().username);
    const url = flags.url ?? (flags.serverPid === undefined ? urlVariable(host.env) : undefined);
    const found = url === undefined ? await findAddress(flags.serverPid, host) : { url };
    // A URL from a variable must not count as one that the command line has chosen.
    const chosen = url === undefined ? found.url : flags.url;
    const { address, fetch } = openConnection({ ...flags, url: chosen }, context, found.certPath);
    const deps = {
      api: new ServerApi(address, "delete", fetch),
      clock: systemClock,
      random: systemRandom,
      out: terminal.lines,
    };
    const { isDone, ...result } = await runDelete(task, deps, stopSignal(host));
    terminal.result(result);
    return isDone ? EXIT.success : EXIT.failure;
  },
});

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
