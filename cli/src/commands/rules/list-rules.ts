import { reportRules } from "@hearth/reports";
import { serverOptions, type ServerFlags } from "../../client/connection.ts";
import { EXIT } from "../../command.ts";
import { defineCommand } from "../../define-command.ts";
import { Sources } from "../../sources/sources.ts";

export const run = defineCommand<ServerFlags>({
  description:
    "Lists the recording rules, which turn profiles into metrics, with their last success or error.",
  options: serverOptions("read"),
  examples: ["rules list", "rules list --json"],
  notes: [
    "Exit codes: 0 no rule has a problem, 1 a rule is failing or behind, 3 the server did not respond.",
  ],
  async run(_, flags, context) {
    const report = await reportRules(new Sources(flags, context).server);
    await context.terminal.show(report);
    return report.data.problem === null ? EXIT.success : EXIT.finding;
  },
});
