import { RecordingRulesService } from "@hearth/proto/settings/v1";
import { Argument } from "commander";
import { connect, serverOptions, type ServerFlags } from "../../client/connection.ts";
import { NEVER_ABORTED } from "../../command.ts";
import { defineCommand } from "../../define-command.ts";

export const run = defineCommand<ServerFlags>({
  description: "Deletes a recording rule. The samples that it has already delivered stay at the receiver.",
  arguments: [new Argument("<id>", "the rule's ID, as `rules list` shows it")],
  options: serverOptions("edit"),
  examples: ["rules delete checkoutCpu"],
  async run([id = ""], flags, context) {
    const api = connect(flags, "edit", context);
    await api.call(RecordingRulesService.method.deleteRecordingRule, { id }, NEVER_ABORTED);
    context.terminal.result({ deleted: id }, `Deleted the rule ${id}.`);
  },
});
