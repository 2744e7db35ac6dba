import { reportPeak, ServerSource } from "@hearth/reports";
import { Argument, Option } from "commander";
import { queryOptions } from "../client/connection.ts";
import { defineCommand, limitOption, usageError } from "../define-command.ts";
import { periodOptions, Sources, typeOption, type SourceFlags } from "../sources/sources.ts";

export const run = defineCommand<SourceFlags & { limit: number; peakFrom?: string; peakTo?: string }>({
  description:
    "Explains a spike or a growing heap against an ordinary time nearby: how much it adds, on which instance or endpoint, and in which function.",
  arguments: [new Argument("<service>", "a service or a selector")],
  options: [
    new Option("--peak-from <time>", "the start of the peak (default: the highest peak in the range)"),
    new Option("--peak-to <time>", "its end (default: the end of the range)"),
    limitOption(5),
    typeOption("cpu"),
    ...periodOptions(),
    ...queryOptions(),
  ],
  examples: ["peak checkout", "peak checkout --peak-from 20m --peak-to 15m", "peak checkout --type inuse"],
  async run([name = ""], flags, context) {
    const { peakFrom, peakTo, limit, type } = flags;
    if (peakTo && !peakFrom) throw usageError("with --peak-to, give --peak-from too");
    const sources = new Sources(flags, context);
    const range = sources.range();
    const window = peakFrom ? sources.range({ from: peakFrom, to: peakTo ?? String(range.toMs) }) : undefined;
    const source = await ServerSource.open(sources.server, { name, type, range });
    const report = await reportPeak(source, { window, limit });
    await context.terminal.show(report);
    if (report.suggestedFunction)
      sources.suggestLines(report.suggestedSource ?? name, report.suggestedFunction);
  },
});
