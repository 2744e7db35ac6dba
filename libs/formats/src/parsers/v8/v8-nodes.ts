import { scaledLimit } from "@hearth/runtime/scaled-limit";
import { ROOT, type ParsedCallTree } from "../../parsed/parsed-call-tree.ts";
import {
  isNumber,
  isObject,
  isWeight,
  WEIGHT,
  type JsonObject,
  type JsonReader,
} from "../../reading/json.ts";

/** This limit is lower than `MAX_TABLE_ENTRIES` because each node needs several objects. */
const MAX_NODES = scaledLimit(1 << 20);

/** A node of a V8 profile. `stack` is the corresponding node of our call tree. */
export interface V8Node {
  readonly fields: JsonObject;
  readonly id: number | undefined;
  readonly name: string;
  readonly stack: number;
}

/** Adds the nodes of V8's CPU and heap profiles to a call tree. */
export class V8NodeReader {
  readonly #json: JsonReader;
  readonly #tree: ParsedCallTree;
  #count = 0;

  constructor(json: JsonReader, tree: ParsedCallTree) {
    this.#json = json;
    this.#tree = tree;
  }

  /** Reads a tree in which each node contains its children, starting at the root `head`. */
  readNested(head: unknown): V8Node[] {
    const nodes = [this.#add(this.#json.object(head, "head"), ROOT)];
    // This loop also visits the nodes that it appends.
    for (const { fields, stack } of nodes) {
      for (const child of this.#childrenOf(fields))
        nodes.push(this.#add(this.#json.object(child, pathOf("a child", fields)), stack));
    }
    return nodes;
  }

  /** Reads a list of nodes, in any order, that refer to their children or their parent by ID. */
  readList(list: unknown): V8Node[] {
    const byId = this.#indexById(list);
    const parents = this.#findParents(byId);
    const nodes = new Map<JsonObject, V8Node>();
    for (const fields of byId.values()) {
      const unread: JsonObject[] = [];
      let at: JsonObject | undefined = fields;
      for (; at !== undefined && !nodes.has(at); at = parents.get(at)) {
        if (unread.push(at) > byId.size)
          throw this.#json.error(`${pathOf("the callers", fields)} form a cycle; export the file again`);
      }
      let node = at && nodes.get(at);
      for (const callee of unread.reverse()) {
        node = this.#add(callee, node?.stack ?? ROOT);
        nodes.set(callee, node);
      }
    }
    return [...nodes.values()];
  }

  /** Returns one of a node's measurements, or 0 if it is missing. */
  weight({ fields }: V8Node, field: string): number {
    const value = fields[field] ?? 0;
    if (!isWeight(value)) throw this.#json.unexpected(value, pathOf(field, fields), WEIGHT);
    return value;
  }

  /**
   * Returns the lines on which a node's own samples were taken. Each has a stack of its own, whose
   * leaf has that line instead of the function's first. Invalid entries are skipped.
   */
  readLines({ fields: { positionTicks }, stack }: V8Node): { stack: number; ticks: number }[] {
    if (stack === ROOT || !Array.isArray(positionTicks)) return [];
    const tree = this.#tree;
    const caller = tree.nodes.parent[stack]!;
    const own = tree.frames.first[tree.nodes.frame[stack]!]!;
    const [name, file] = [tree.functions.first[own]!, tree.functions.second[own]!];
    return positionTicks
      .filter(isObject)
      .flatMap(({ line, ticks }) =>
        isNumber(line) && isWeight(ticks) && ticks >= 1
          ? [{ stack: tree.child(caller, tree.frame(name, file, Math.max(line | 0, 0))), ticks }]
          : [],
      );
  }

  #indexById(list: unknown): Map<unknown, JsonObject> {
    const byId = new Map<unknown, JsonObject>();
    for (const [index, value] of this.#json.array(list, "nodes").entries()) {
      const fields = this.#json.object(value, `nodes[${index}]`);
      const { id } = fields;
      if (typeof id !== "number" || byId.has(id))
        throw this.#json.unexpected(id, `nodes[${index}].id`, "a unique number");
      byId.set(id, fields);
    }
    return byId;
  }

  #findParents(byId: ReadonlyMap<unknown, JsonObject>): Map<JsonObject, JsonObject> {
    const parents = new Map<JsonObject, JsonObject>();
    for (const fields of byId.values()) {
      const parent = byId.get(fields["parent"]);
      if (parent !== undefined) parents.set(fields, parent);
      for (const id of this.#childrenOf(fields)) {
        const child = byId.get(id);
        if (child !== undefined) parents.set(child, fields);
      }
    }
    return parents;
  }

  #childrenOf(fields: JsonObject): readonly unknown[] {
    return this.#json.array(fields["children"] ?? [], pathOf("children", fields));
  }

  #add(fields: JsonObject, caller: number): V8Node {
    const [json, tree] = [this.#json, this.#tree];
    if (++this.#count > MAX_NODES)
      throw json.error(
        `too many nodes: limit=${MAX_NODES} (follows -memory-limit)`,
        "record for a shorter time",
      );
    const { callFrame } = fields;
    const id = idOf(fields);
    const { functionName, url, lineNumber } = json.object(callFrame ?? fields, pathOf("callFrame", fields));
    const name = json.optionalString(functionName, pathOf("functionName", fields));
    if (caller === ROOT && name === "(root)") return { fields, id, name, stack: ROOT };
    // Line numbers start at 0 in a `callFrame`, but at 1 in old files, whose nodes have none.
    const line = typeof lineNumber === "number" ? (lineNumber + (callFrame ? 1 : 0)) | 0 : 0;
    const frame = tree.frame(
      tree.strings.internString(name || "(anonymous)"),
      tree.strings.internString(json.optionalString(url, pathOf("url", fields))),
      Math.max(line, 0),
    );
    return { fields, id, name, stack: tree.child(caller, frame) };
  }
}

function idOf({ id }: JsonObject): number | undefined {
  return typeof id === "number" ? id : undefined;
}

function pathOf(part: string, fields: JsonObject): string {
  return `${part} of node ${idOf(fields) ?? "(no ID)"}`;
}
