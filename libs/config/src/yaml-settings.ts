import { closest } from "@hearth/errors";
import {
  isAlias,
  isMap,
  isNode,
  isScalar,
  LineCounter,
  parseDocument,
  type Document,
  type Node,
  type YAMLMap,
} from "yaml";
import type { Catalog, Entry } from "./catalog.ts";
import { BadValue, quoteValue } from "./kind.ts";

/** A setting paired with the value that was read for it. */
export interface Assignment {
  readonly entry: Entry;
  readonly value: unknown;
  /** The YAML path under which the value was found. */
  readonly path: string;
}

/** How to treat an unknown key: report it as unknown, ignore it, or report a specific problem. */
export type UnknownKey = "unknown" | "ignored" | { readonly problem: string };

type KeyClassifier = (path: string, value: unknown) => UnknownKey;

/**
 * Reads a YAML file. Problems are collected, each with its line and column, so that they can all be
 * reported together.
 */
export class YamlFile {
  readonly problems: string[] = [];
  readonly #name: string;
  readonly #document: Document.Parsed;
  readonly #lines = new LineCounter();

  constructor(name: string, text: string) {
    this.#name = name;
    // Keys can be names, such as the tenant 007, which must not be read as the number 7.
    this.#document = parseDocument(text, { lineCounter: this.#lines, prettyErrors: false, stringKeys: true });
    for (const { code, message, pos } of this.#document.errors)
      this.#report(
        pos[0],
        code === "MULTIPLE_DOCS" ? "the file must contain a single document; remove this ---" : message,
      );
  }

  /** The top-level mapping, or `undefined` if the file is empty or invalid. */
  get root(): YAMLMap | undefined {
    const { contents } = this.#document;
    if (contents === null || this.problems.length > 0 || isNull(contents)) return undefined;
    return this.asMap(contents, "the file");
  }

  /**
   * Returns the YAML node if it is a mapping. Otherwise, returns `undefined` and, unless the node
   * is empty, reports a problem.
   */
  asMap(node: unknown, what: string): YAMLMap | undefined {
    const target = this.#resolve(node);
    if (isMap(target)) return target;
    if (!isNull(target)) this.report(node, `${what} must be a mapping, not ${quoteValue(this.#plain(node))}`);
    return undefined;
  }

  report(node: unknown, problem: string): void {
    this.#report((node as Node | null)?.range?.[0] ?? 0, problem);
  }

  /**
   * Recursively reads the settings in a YAML mapping. A key with an empty value leaves its setting
   * unchanged.
   *
   * @param basePath - the path that the keys are relative to. Use `""` for the top level of a
   *   configuration file and `limits` for a tenant's overrides.
   * @param classify - decides how to treat an unknown key.
   */
  readSettings(
    map: YAMLMap,
    catalog: Catalog,
    basePath: string,
    classify: KeyClassifier = () => "unknown",
  ): Assignment[] {
    const assignments: Assignment[] = [];
    for (const { key, value } of map.items) {
      const path = basePath === "" ? keyText(key) : `${basePath}.${keyText(key)}`;
      const entry = catalog.byYamlPath.get(path);
      if (entry !== undefined) {
        if (value !== null && !isNull(value))
          assignments.push(...this.#readValue(entry, value as Node, path));
      } else if (catalog.yamlSections.has(path)) {
        const section = value === null ? undefined : this.asMap(value, path);
        if (section) assignments.push(...this.readSettings(section, catalog, path, classify));
      } else {
        assignments.push(...this.#readUnknown({ key, value, path }, catalog, classify));
      }
    }
    return assignments;
  }

  /**
   * Handles a key that is not in the catalog. If `classify` does not recognize the key either, we
   * descend into any nested keys, because a rule for Pyroscope's settings may match a nested key
   * without matching its parent.
   */
  #readUnknown(
    { key, value, path }: { key: unknown; value: unknown; path: string },
    catalog: Catalog,
    classify: KeyClassifier,
  ): Assignment[] {
    const verdict = classify(path, this.#plain(value));
    if (verdict === "ignored") return [];
    const section = this.#resolve(value);
    if (verdict === "unknown" && isMap(section) && section.items.length > 0) {
      return this.readSettings(section, catalog, path, classify);
    }
    this.report(key, verdict === "unknown" ? unknownKey(path, catalog) : `${path} ${verdict.problem}`);
    return [];
  }

  #readValue(entry: Entry, node: Node, path: string): Assignment[] {
    try {
      return [{ entry, value: entry.setting.kind.read(node, this.#document), path }];
    } catch (error) {
      if (!(error instanceof BadValue)) throw error;
      this.report(node, `${path} ${error.message}`);
      return [];
    }
  }

  #resolve(node: unknown): unknown {
    return isAlias(node) ? node.resolve(this.#document) : node;
  }

  #plain(node: unknown): unknown {
    return isNode(node) ? node.toJS(this.#document) : node;
  }

  #report(offset: number, problem: string): void {
    const { line, col } = this.#lines.linePos(offset);
    this.problems.push(`${this.#name}:${line}:${col}: ${problem}`);
  }
}

function unknownKey(path: string, catalog: Catalog): string {
  const known = closest(path, catalog.byYamlPath.keys());
  return `unknown key ${path}${known === undefined ? "" : ` (did you mean ${known}?)`}`;
}

function keyText(key: unknown): string {
  return isScalar(key) ? String(key.value) : String(key);
}

function isNull(node: unknown): boolean {
  return node === null || (isScalar(node) && node.value === null);
}
