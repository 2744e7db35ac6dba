import { isRetryable } from "@hearth/errors";
import { describeArrival, fetchArrivals, reportArrivals, Server } from "@hearth/reports";
import { systemClock } from "@hearth/runtime";
import { Argument, Option } from "commander";
import { connect, serverOptions, type ServerFlags } from "../client/connection.ts";
import { stopSignal, NEVER_ABORTED } from "../command.ts";
import { defineCommand, limitOption } from "../define-command.ts";
import type { Terminal } from "../output/terminal.ts";

const POLL_MS = 2000;

export const run = defineCommand<ServerFlags & { follow?: boolean; limit: number }>({
  description:
    "Shows which services have pushed profiles in the last hour, why some were rejected, and how to fix that.",
  arguments: [new Argument("[service]", "only this service")],
  options: [
    new Option(
      "-f, --follow",
      "print each push as it arrives, until Ctrl-C; with --json, one object per line",
    ),
    limitOption(20),
    ...serverOptions("read"),
  ],
  examples: ["arrivals", "arrivals checkout --follow"],
  async run([serviceName = ""], flags, context) {
    const { host, terminal } = context;
    const api = connect(flags, "read", context);
    const signal = flags.follow ? AbortSignal.any([stopSignal(host), terminal.closed]) : NEVER_ABORTED;
    const server = new Server(api, api.address, signal);
    const query = { serviceName, limit: flags.limit };
    if (!flags.follow) return await terminal.show(await reportArrivals(server, query));
    return await follow(server, query, terminal).catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
  },
});

/** Polls instead of streaming, because that also works through proxies that buffer. */
async function follow(
  server: Server,
  query: { serviceName: string; limit: number },
  terminal: Terminal,
): Promise<never> {
  let { arrivals = [], cursor = "" } = await fetchArrivals(server, query);
  for (let lastProblem = ""; ;) {
    for (const arrival of arrivals.toReversed()) {
      if (terminal.isJson) terminal.json(arrival, true);
      else await terminal.show({ blocks: [describeArrival(arrival)], data: arrival });
    }
    terminal.progress("Waiting for pushes…");
    await systemClock.sleep(POLL_MS, server.signal);
    try {
      ({ arrivals = [], cursor = "" } = await fetchArrivals(server, {
        serviceName: query.serviceName,
        cursor,
      }));
      lastProblem = "";
    } catch (error) {
      if (!isRetryable(error)) throw error;
      const { message } = error as Error;
      if (message !== lastProblem) terminal.warn(`${message}; retrying`);
      [arrivals, lastProblem] = [[], message];
    }
  }
}
