import { reportStatus } from "@hearth/reports";
import { serverOptions, type ServerFlags } from "../client/connection.ts";
import { EXIT } from "../command.ts";
import { defineCommand } from "../define-command.ts";
import { Sources } from "../sources/sources.ts";

export const run = defineCommand<ServerFlags>({
  description: "Tells whether all processes are ready, and whether the tenant's profiles arrive.",
  options: serverOptions("monitor or read"),
  examples: ["status", "status --url https://profiles.example.com --json"],
  notes: ["Exit codes: 0 healthy, 1 there is a problem, 3 the server did not respond."],
  async run(_, flags, context) {
    const sources = new Sources(flags, context);
    const report = await reportStatus(sources.server);
    await context.terminal.show(report);
    if (report.hasOnlyPushProblem) sources.suggest("Why", "arrivals");
    return report.data.problem === null ? EXIT.success : EXIT.finding;
  },
});
