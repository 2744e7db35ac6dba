import { readdirSync } from "node:fs";
import { RootCommand, type Complete } from "@bomb.sh/tab";
import { programName } from "@hearth/config/command-line";
import { Argument, type Command as Parser } from "commander";
import type { Command } from "../command.ts";
import { defineCommand, type Context } from "../define-command.ts";

type Table = Readonly<
  Record<string, { readonly summary: string; readonly load: () => Promise<{ readonly run: Command }> }>
>;

/** A shell waits for us, so we do without the names of services if the server is slow. */
const SERVER_WAIT_MS = 1000;

/**
 * Returns the command `complete`. `hearth complete bash` prints a completion script, and that
 * script calls `hearth complete -- <words>` to get the candidates.
 */
export function completionOf(table: Table): Command {
  const printScript = defineCommand({
    description: "Prints the script with which a shell completes commands, flags, services and files.",
    arguments: [new Argument("<shell>", "your shell").choices(["bash", "zsh", "fish", "powershell"])],
    examples: [
      "complete bash > ~/.local/share/bash-completion/completions/hearth",
      'complete zsh > "${fpath[1]}/_hearth"',
      "complete fish > ~/.config/fish/completions/hearth.fish",
    ],
    run: async ([shell = ""]) =>
      new RootCommand().setup("hearth", programName().replace(/^npm .*/u, "hearth"), shell),
  });
  const completeForShell = defineCommand({
    description: "",
    arguments: [new Argument("[words...]")],
    examples: [],
    wrapsProgram: true,
    run: (words, _, context) => complete(words, table, context),
  });
  const run: Command = (invocation) =>
    (invocation.argv[0] === "--" ? completeForShell : printScript)(invocation);
  return Object.assign(run, { parser: printScript.parser! });
}

/** Prints the candidates for the last word. Only the command that is being typed is loaded. */
async function complete(words: readonly string[], table: Table, context: Context): Promise<void> {
  const root = new RootCommand();
  const typed = `${words.slice(0, -1).join(" ")} `;
  const word = (words.at(-1) ?? "").replace(/^--[\w-]+=/u, "");
  const files = (add: Complete): void => pathsStartingWith(word).forEach((path) => add(path, ""));
  for (const [name, { summary, load }] of Object.entries(table)) {
    const command = root.command(name, summary);
    const parser = typed.startsWith(`${name} `) ? (await load()).run.parser?.() : undefined;
    if (!parser) continue;
    for (const { long = "", description, required, argChoices, flags, hidden } of parser.options) {
      const choices = argChoices ?? (long === "--type" ? (await import("@hearth/reports")).TYPE_NAMES : []);
      const values = /<[^<]*(?:file|path)>/u.test(flags)
        ? files
        : (add: Complete) => choices.forEach((each) => add(each, ""));
      if (!hidden) command.option(long.slice(2), description, required ? values : undefined);
    }
    // We tell from an argument's name what it takes. `a` and `b` are the sides of a comparison.
    const services =
      takes(parser, /source|service|^[ab]$/u) && !/^[-./~]/u.test(word) ? await fetchServices(context) : [];
    const candidates = (add: Complete): void => {
      for (const each of [...services, ...(parser.registeredArguments[0]?.argChoices ?? [])]) add(each, "");
      if (takes(parser, /source|file|path|command|^[ab]$/u)) files(add);
    };
    command.argument("arguments", candidates, true);
  }
  root.parse([...words]);
}

function takes({ registeredArguments }: Parser, name: RegExp): boolean {
  return registeredArguments.some((argument) => name.test(argument.name()));
}

async function fetchServices(context: Context): Promise<string[]> {
  const [{ openConnection }, { ServerApi }, { parsePeriod, Server }, { deadline, systemClock }] =
    await Promise.all([
      import("../client/connection.ts"),
      import("../client/server-api.ts"),
      import("@hearth/reports"),
      import("@hearth/runtime"),
    ]);
  try {
    using limit = deadline(SERVER_WAIT_MS, systemClock);
    const { address, fetch } = openConnection({}, context);
    const server = new Server(new ServerApi(address, "read", fetch), address, limit.signal);
    // Some shells evaluate the candidates, so only plain names are offered.
    return [...(await server.services(parsePeriod({}, systemClock.nowMs()))).keys()].filter((name) =>
      /^[\w./-]+$/u.test(name),
    );
  } catch {
    return [];
  }
}

/** Lists a folder's content along with it, so that the shell adds no space after the folder. */
function pathsStartingWith(start: string): string[] {
  const list = (folder: string): string[] => {
    try {
      return readdirSync(folder || ".", { withFileTypes: true }).map(
        (entry) => folder + entry.name + (entry.isDirectory() ? "/" : ""),
      );
    } catch {
      return [];
    }
  };
  const paths = list(start.slice(0, start.lastIndexOf("/") + 1)).filter((path) => path.startsWith(start));
  return paths.length === 1 && paths[0]!.endsWith("/") ? [paths[0]!, ...list(paths[0]!)] : paths;
}
