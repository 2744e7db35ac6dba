import type { Aggregate, LineTree } from "@hearth/analysis";

export type Frame = readonly [name: string, file: string, line: number];

/** Builds aggregates that share one tree. */
export class AggregateBuilder {
  readonly #tree = { names: [""], files: [""], parent: [0], name: [0], line: [0] };
  readonly #functions = new Map<string, number>();
  readonly #nodes = new Map<string, number>();

  get tree(): LineTree {
    return this.#tree;
  }

  /** Returns the node of a stack, which is given root first. */
  nodeOf(stack: readonly Frame[]): number {
    return stack.reduce((parent, frame) => this.childOf(parent, frame), 0);
  }

  childOf(parent: number, [name, file, line]: Frame): number {
    const tree = this.#tree;
    const key = `${name}\n${file}`;
    if (!this.#functions.has(key)) {
      this.#functions.set(key, tree.names.push(name) - 1);
      tree.files.push(file);
    }
    const nodeKey = `${parent} ${line} ${key}`;
    if (!this.#nodes.has(nodeKey)) {
      this.#nodes.set(nodeKey, tree.parent.push(parent) - 1);
      tree.name.push(this.#functions.get(key)!);
      tree.line.push(line);
    }
    return this.#nodes.get(nodeKey)!;
  }

  aggregate(
    samples: readonly (readonly [stack: readonly Frame[], value: number])[],
    where: Partial<Aggregate>,
  ): Aggregate {
    const present = samples.filter(([, value]) => value > 0);
    return {
      labels: {},
      instanceGroup: 0,
      startMs: 0,
      profileCount: 1,
      ...where,
      nodes: present.map(([stack]) => this.nodeOf(stack)),
      values: present.map(([, value]) => value),
    };
  }
}
