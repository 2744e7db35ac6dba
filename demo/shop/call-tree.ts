// Parses the files in `call-trees/`, which describe where each service spends its time.
//
//   == name     starts a tree: either a service or a part that several services share
//   a > b       a calls b; the indented lines below are the callees of b
//   *3          the weight of a line relative to its siblings (default: 1)
//   *0|84       the weights in the old and in the new release
//   ~           time spent in the caller itself
//   @name       inserts another tree; the indented lines below replace that tree's `...`

export interface CallNode {
  readonly name: string;
  readonly oldWeight: number;
  readonly newWeight: number;
  readonly callees: CallNode[];
}

/** The name of a node that stands for the self time of its caller. */
export const SELF = "~";

/**
 * Returns the roots of the tree called `name`, with all references to other trees resolved.
 *
 * @param inserted - the nodes that replace the tree's `...` line.
 */
export function parseCallTree(file: string, name: string, inserted: CallNode[] = []): CallNode[] {
  const section = file.split(/^== /mu).find((text) => text.startsWith(`${name}\n`));
  if (section === undefined) throw new Error(`call tree not found: name=${name}`);

  const resolve = (node: CallNode): CallNode[] => {
    if (node.name === "...") return inserted;
    const callees = node.callees.flatMap(resolve);
    if (!node.name.startsWith("@")) return [{ ...node, callees }];
    return divideWeight(node, parseCallTree(file, node.name.slice(1), callees));
  };
  return parseLines(section.trim().split("\n").slice(1)).flatMap(resolve);
}

function parseLines(lines: readonly string[]): CallNode[] {
  const roots: CallNode[] = [];
  const siblingsByDepth = [roots];
  for (const line of lines) {
    const depth = line.search(/\S/u) / 2;
    const siblings = siblingsByDepth[depth];
    if (siblings === undefined) throw new Error(`expected two spaces of indentation per level: ${line}`);
    const [chain = "", weights = "1"] = line.trim().split(" *");
    const [oldWeight = 1, newWeight = oldWeight] = weights.split("|").map(Number);
    const [name = "", ...calleeNames] = chain.split(" > ");
    const innermost: CallNode[] = [];
    const callees = calleeNames.reduceRight((callees, name) => [callNode(name, 1, callees)], innermost);
    siblings.push({ name, oldWeight, newWeight, callees });
    siblingsByDepth.splice(depth + 1, Infinity, innermost);
  }
  return roots;
}

/** Creates a node that has the same weight in both releases. */
export function callNode(name: string, weight: number, callees: CallNode[] = []): CallNode {
  return { name, oldWeight: weight, newWeight: weight, callees };
}

/** Divides the weight of an `@name` line among the roots of the tree that replaces the line. */
function divideWeight(reference: CallNode, roots: readonly CallNode[]): CallNode[] {
  const total = roots.reduce((sum, root) => sum + root.oldWeight, 0);
  return roots.map((root) => ({
    ...root,
    oldWeight: (root.oldWeight / total) * reference.oldWeight,
    newWeight: (root.newWeight / total) * reference.newWeight,
  }));
}
