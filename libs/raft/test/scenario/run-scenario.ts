import { invariant } from "@hearth/errors";

import type { Cluster } from "./cluster.ts";
import { Command } from "./command.ts";
import { COMMANDS, startCluster } from "./commands.ts";

/**
 * Runs the commands of a scenario.
 *
 * @returns the text of the scenario, with each command followed by the trace that it produced.
 */
export function runScenario(text: string): string {
  const output: string[] = [];
  let trace: string[] = [];
  const print = (line: string): void => void trace.push(`  ${line}`);
  let cluster: Cluster | undefined;
  let statuses: string[] = [];
  for (const line of text.trimEnd().split("\n")) {
    if (line.startsWith(" ")) continue;
    output.push(line);
    if (line === "" || line.startsWith("#")) continue;
    trace = [];
    cluster = runCommand(line, cluster, print);
    const before = statuses;
    statuses = cluster.nodes.map((node) => `  ${cluster?.statusLine(node)}`);
    output.push(...(isQuiet(line) ? statuses.filter((status) => !before.includes(status)) : trace));
  }
  return `${output.join("\n")}\n`;
}

/**
 * Returns the first line of a scenario, which states the Raft rule being tested and serves as the
 * title.
 */
export function ruleOf(text: string): string {
  const [first = ""] = text.split("\n");
  invariant(first.startsWith("# "), "the first line of a scenario must be a rule after `# `");
  return first.slice(2);
}

function runCommand(line: string, cluster: Cluster | undefined, print: (line: string) => void): Cluster {
  const command = new Command(line.replace(/^quiet /u, ""));
  const after = command.name === "nodes" ? startCluster(command, print) : cluster;
  invariant(after, `the first command must be \`nodes\`: ${line}`);
  if (command.name !== "nodes") {
    const run = COMMANDS[command.name];
    invariant(run, `unknown command: ${line}`);
    run(after, command, print);
  }
  invariant(command.unread().length === 0, `unknown option: ${line}`);
  after.check();
  return after;
}

/**
 * Returns whether the line is only a setup step. For such steps we print just the node statuses
 * that changed, instead of the full trace.
 */
function isQuiet(line: string): boolean {
  return /^(?:quiet|lead|elect) /u.test(line);
}
