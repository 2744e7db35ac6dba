import { FileSource, isAllServices, reportAllServices, reportFunction, reportTop } from "@hearth/reports";
import { Option } from "commander";
import { defineCommand, limitOption } from "../define-command.ts";
import { printSource } from "../sources/checkout.ts";
import { pathWord } from "../sources/local-files.ts";
import {
  rethrowAsUsage,
  SOURCE_NOTE,
  sourceArgument,
  sourceOptions,
  Sources,
  type SourceFlags,
} from "../sources/sources.ts";

interface Flags extends SourceFlags {
  readonly functions?: boolean;
  readonly total?: boolean;
  readonly libraries?: boolean;
  readonly idle?: boolean;
  readonly search?: string;
  readonly callers?: string;
  readonly lines?: string;
  readonly limit: number;
}

const LIST_FLAGS = ["functions", "total", "libraries", "idle", "search"];

export const run = defineCommand<Flags>({
  description:
    "Ranks code by what it uses. By default, each row is one of your own functions together with what it calls, and the rows and the idle frames add up to the total.",
  arguments: [sourceArgument()],
  options: [
    new Option("--functions", "rank all functions by what they use themselves"),
    new Option("--total", "rank all functions including their callees"),
    new Option("--libraries", "rank libraries instead of functions").conflicts(["functions", "total"]),
    new Option("--idle", "also list the frames in which threads wait for work"),
    new Option("--search <text>", "list only names that match a text or a regular expression, such as 'a|b'"),
    new Option("--callers <function>", "list a function's callers and callees").conflicts(LIST_FLAGS),
    new Option("--lines <function>", "list a function's source lines").conflicts([...LIST_FLAGS, "callers"]),
    limitOption(20),
    ...sourceOptions(),
  ],
  examples: [
    "top checkout",
    "top 'checkout{region=\"eu\"}' --type alloc --from 30m",
    "top checkout --lines Matches",
    "top '{}' --search 'json|regexp'",
    "top cpu.pprof --functions",
  ],
  notes: [
    SOURCE_NOTE,
    "'{}' ranks the functions of all services, with their change against the previous period.",
    "A function may be given by any part of its name that only it has.",
    "In a Git checkout, --lines also prints the source, if Git tracks the file.",
  ],
  async run([name = ""], flags, context) {
    const { callers, lines, search, limit, idle } = flags;
    const sources = new Sources(flags, context);
    const functionName = callers ?? lines;
    const list = flags.libraries ? "libraries" : flags.total ? "total" : flags.functions ? "self" : "calls";
    const options = { list, search, limit, idle } as const;
    if (isAllServices(name) && functionName === undefined) {
      const scope = { type: flags.type, range: sources.range() };
      const ranking = await reportAllServices(sources.server, { ...options, ...scope });
      await context.terminal.show(ranking);
      if (ranking.suggestedFunction) sources.suggestLines("{}", ranking.suggestedFunction);
      return;
    }
    const source = await sources.open(name, { includeIdle: idle, addsEquivalentTypes: true });
    if (functionName !== undefined) {
      const sections = [callers === undefined ? "lines" : "callers"] as const;
      const detail = await reportFunction(source, { functionName, sections, limit }).catch(rethrowAsUsage);
      await context.terminal.show(detail);
      const newest = detail.data.versions?.[0];
      if (newest && !context.terminal.isJson)
        await printSource(newest, { functionName: detail.data.function.name, limit }, context);
      return;
    }
    const report = await reportTop(source, { ...options, showsLines: source instanceof FileSource });
    await context.terminal.show(report);
    const word = source instanceof FileSource ? pathWord(name) : sources.serviceWord(name);
    if (report.suggestedFunction && name !== "-") sources.suggestLines(word, report.suggestedFunction);
  },
});
