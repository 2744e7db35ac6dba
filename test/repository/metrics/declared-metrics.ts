/**
 * Finds the declarations of metrics in the sources. A running server would show only those of the
 * features that are turned on, and no labels for a metric that has no series yet.
 */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { parseSync } from "@swc/core";

import { type Node, visit } from "../layering/source-facts.ts";
import { REPOSITORY_ROOT } from "../../support/repository-files.ts";

export interface DeclaredMetric {
  /** The full name, as `/metrics` shows it. */
  readonly name: string;
  readonly type: string;
  readonly labels: readonly string[];
  readonly help: string;
  /** The folder of the package that declares the metric, such as `libs/rpc`. */
  readonly folder: string;
}

/** The position of the labels among the arguments of each function of `libs/telemetry`. */
const LABELS_ARGUMENT = new Map([
  ["counter", 2],
  ["gauge", 2],
  ["histogram", 3],
]);

/**
 * Lists every metric that Hearth declares, sorted by name.
 *
 * @throws if a name, a help text or a label is computed.
 */
export function declaredMetrics(): DeclaredMetric[] {
  return globSync("{libs,services,services/addons}/*/src/**/*.ts", { cwd: REPOSITORY_ROOT })
    .filter((path) => !path.endsWith(".test.ts"))
    .flatMap(metricsIn)
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

function metricsIn(path: string): DeclaredMetric[] {
  const source = readFileSync(join(REPOSITORY_ROOT, path), "utf8");
  if (!/\b(?:counter|gauge|histogram)[(<]/u.test(source)) return [];
  const constants = new Map<unknown, Node>();
  const calls: { callee: string; args: Node[]; node: Node }[] = [];
  visit(parseSync(source, { syntax: "typescript" }), (node) => {
    if (node.type === "VariableDeclarator") constants.set(valueOf(node["id"]), node["init"] as Node);
    if (node.type !== "CallExpression") return;
    // A name stands for the nearest declaration above the call.
    const args = expressions(node["arguments"]).map((arg) =>
      arg.type === "Identifier" ? (constants.get(arg["value"]) ?? arg) : arg,
    );
    calls.push({ callee: String(valueOf(node["callee"])), args, node });
  });
  const unprefixed = new Set(
    calls.filter(({ callee }) => callee === "unprefixed").map(({ args }) => args[0]),
  );

  function text(node: Node | undefined): string {
    if (node?.type !== "StringLiteral") throw new Error(`declare metrics with string literals: file=${path}`);
    return String(node["value"]);
  }

  function list(node: Node | undefined): string[] {
    if (node?.type === "TsConstAssertion") return list(node["expression"] as Node);
    if (node?.type !== "ArrayExpression") throw new Error(`declare labels with an array: file=${path}`);
    return expressions(node["elements"]).map(text);
  }

  return calls
    .filter(({ callee }) => LABELS_ARGUMENT.has(callee))
    .map(({ callee, args, node }) => {
      const labels = args[LABELS_ARGUMENT.get(callee)!];
      return {
        name: (unprefixed.has(node) ? "" : "pyroscope_") + text(args[0]),
        type: callee,
        labels: labels === undefined ? [] : list(labels),
        help: text(args[1]),
        folder: path.split("/src/")[0]!,
      };
    });
}

function valueOf(node: unknown): unknown {
  return (node as Node)["value"];
}

function expressions(list: unknown): Node[] {
  return (list as Node[]).map((each) => each["expression"] as Node);
}
