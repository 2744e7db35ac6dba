import { createRule, Server } from "@hearth/reports";
import { METRIC_PREFIX } from "@hearth/reports/text/rules";
import { Argument, Option } from "commander";
import { connect, serverOptions } from "../../client/connection.ts";
import { NEVER_ABORTED } from "../../command.ts";
import { defineCommand, usageError } from "../../define-command.ts";
import {
  periodOptions,
  rethrowAsUsage,
  Sources,
  typeOption,
  type SourceFlags,
} from "../../sources/sources.ts";

interface Flags extends SourceFlags {
  readonly function?: string;
  readonly by?: readonly string[];
  readonly label?: readonly string[];
  readonly metric?: string;
  readonly id?: string;
  readonly exact?: boolean;
}

const ROLES = "read,edit";

export const run = defineCommand<Flags>({
  description:
    "Creates a recording rule, which turns the total of some profiles, or of one function in them, into a Prometheus metric.",
  arguments: [new Argument("<source>", `a service, or a selector such as 'checkout{region="eu"}' or '{}'`)],
  options: [
    new Option("-f, --function <name>", "sum only the stacks that contain this function"),
    typeOption("cpu"),
    new Option(
      "--by <labels>",
      "record one series for each value of these labels, such as pod,region",
    ).argParser((text, earlier: readonly string[] | undefined) => [...(earlier ?? []), ...text.split(",")]),
    new Option("-l, --label <name=value>", "add a label to every series; may be repeated").argParser(
      (text, earlier: readonly string[] | undefined) => [...(earlier ?? []), text],
    ),
    new Option(
      "--metric <name>",
      `the metric's name after ${METRIC_PREFIX} (default: from the type and function)`,
    ),
    new Option(
      "--id <letters>",
      "the rule's ID, which keeps a repeated command from adding a copy (default: random)",
    ),
    new Option("--exact", "do not look for profiles; --type must be an ID, and --function a full name"),
    ...periodOptions(),
    ...serverOptions("read and edit"),
  ],
  examples: [
    "rules create checkout --by pod",
    "rules create checkout --function json.Unmarshal --type alloc",
    "rules create '{}' -f runtime.gcBgMarkWorker --by service_name",
  ],
  notes: [
    "The command looks up the type and the function in the profiles between --from and --to, so that a typo does not record zeros. The rule itself records only new profiles.",
  ],
  async run([name = ""], flags, context) {
    if (flags.exact && (flags.type?.split(":").length ?? 0) < 5)
      throw usageError("--exact needs a --type such as process_cpu:cpu:nanoseconds:cpu:nanoseconds");
    const externalLabels = (flags.label ?? []).map(parseLabel);
    // Our `--exact` skips the lookup. The `exact` of `connect` is unrelated: it forbids estimates.
    const api = connect({ ...flags, exact: true }, ROLES, context);
    const report = await createRule(new Server(api, api.address, NEVER_ABORTED), {
      name,
      range: new Sources(flags, context).range(),
      type: flags.type,
      functionName: flags.function,
      hasFullNames: flags.exact ?? false,
      id: flags.id ?? "",
      metricName: flags.metric,
      groupBy: flags.by ?? [],
      externalLabels,
    }).catch(rethrowAsUsage);
    await context.terminal.show(report);
  },
});

function parseLabel(text: string): { name: string; value: string } {
  const [, name, value] = /^([^=]+)=(.+)$/su.exec(text) ?? [];
  if (name === undefined || value === undefined)
    throw usageError(`--label must look like team=shop: ${text}`);
  return { name, value };
}
