import { reportComparison } from "@hearth/reports";
import { defineCommand, limitOption } from "../define-command.ts";
import {
  openSides,
  rethrowAsUsage,
  sideArguments,
  sideOptions,
  SOURCE_NOTE,
  sourceOptions,
  Sources,
  type SideFlags,
} from "../sources/sources.ts";

export const run = defineCommand<SideFlags & { limit: number }>({
  description:
    "Compares two sources, and lists the calls that make up their difference. For two versions of a service, it also tells a change in load from slower code.",
  arguments: sideArguments(),
  options: [...sideOptions(), limitOption(10), ...sourceOptions()],
  examples: [
    "diff checkout --release 2.14.0",
    "diff 'checkout{region=\"eu\"}' 'checkout{region=\"us\"}'",
    "# The last hour, against the hour before",
    "diff checkout --a-from 2h --from 1h",
    "diff before.pprof after.pprof",
  ],
  notes: [SOURCE_NOTE],
  async run(names, flags, context) {
    const sides = await openSides(names, flags, new Sources(flags, context));
    await context.terminal.show(await reportComparison(sides, flags.limit).catch(rethrowAsUsage));
  },
});
