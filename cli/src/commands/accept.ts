import { acceptRelease, Server, undoAcceptance } from "@hearth/reports";
import { Argument, Option } from "commander";
import { connect, serverOptions } from "../client/connection.ts";
import { NEVER_ABORTED } from "../command.ts";
import { defineCommand, usageError } from "../define-command.ts";
import { periodOptions, rethrowAsUsage, Sources, type SourceFlags } from "../sources/sources.ts";

export const run = defineCommand<SourceFlags & { note?: string; undo?: boolean }>({
  description:
    "Accepts what a release costs. That resolves its alerts, and makes it the baseline for drift. Its findings stay visible, with your note.",
  arguments: [
    new Argument("<service>", "the name of a service"),
    new Argument("[version]", "the release (default: the only one in question)"),
  ],
  options: [
    new Option("-m, --note <text>", "why the cost is acceptable"),
    new Option("--undo", "take the acceptance back").conflicts("note"),
    ...periodOptions(),
    ...serverOptions("read and edit"),
  ],
  examples: ["accept checkout 2.14.0 --note 'It now checks every voucher'", "accept checkout --undo"],
  notes: [
    "The service must have profiles between --from and --to, but the release need not have arrived yet.",
  ],
  async run([serviceName = "", version], flags, context) {
    const { note = "", undo } = flags;
    if (!undo && note.trim() === "") throw usageError("say with --note why the cost is acceptable");
    const api = connect(flags, "read,edit", context);
    const server = new Server(api, api.address, NEVER_ABORTED);
    const report = undo
      ? undoAcceptance(server, { serviceName, version })
      : acceptRelease(server, { serviceName, version, note, range: new Sources(flags, context).range() });
    await context.terminal.show(await report.catch(rethrowAsUsage));
  },
});
