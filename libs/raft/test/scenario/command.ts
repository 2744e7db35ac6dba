import { invariant } from "@hearth/errors";

import type { NodeId } from "../../src/index.ts";
import type { Pair } from "./scripted-network.ts";

/**
 * One parsed line of a scenario file. For example, `deliver a->b only=append` has the name
 * `deliver`, the positional argument ("word") `a->b`, and the option `only`.
 */
export class Command {
  readonly name: string;
  readonly words: readonly string[];
  readonly #options = new Map<string, string>();
  readonly #read = new Set<string>();

  constructor(line: string) {
    const [name = "", ...rest] = line.trim().split(/\s+/u);
    this.name = name;
    this.words = rest.filter((word) => !isOption(word));
    for (const word of rest.filter((word) => isOption(word))) {
      const at = word.indexOf("=");
      this.#options.set(word.slice(0, at), word.slice(at + 1));
    }
  }

  word(at: number): string {
    const word = this.words[at];
    invariant(word !== undefined, `${this.name}: argument ${at + 1} is missing`);
    return word;
  }

  /**
   * Parses the argument at position `at` as a whole number. Returns undefined if the argument is
   * missing.
   */
  count(at: number): number | undefined {
    const word = this.words[at];
    return word === undefined ? undefined : wholeNumber(word);
  }

  has(word: string): boolean {
    return this.words.includes(word);
  }

  option(name: string): string | undefined {
    this.#read.add(name);
    return this.#options.get(name);
  }

  number(name: string): number | undefined {
    const text = this.option(name);
    return text === undefined ? undefined : wholeNumber(text);
  }

  /** Parses `name=a,b` as a list. A missing option is an empty list. */
  list(name: string): string[] {
    return (this.option(name) ?? "").split(",").filter(Boolean);
  }

  /**
   * Parses the first argument as a pair of nodes, written `a->b`. Returns undefined if the argument
   * does not have that form.
   */
  pair(): Pair | undefined {
    const [from, to] = (this.words[0] ?? "").split("->");
    return from !== undefined && to !== undefined ? { from, to } : undefined;
  }

  /**
   * Parses the sides of a network partition. For example, `a | b c` becomes `[["a"], ["b", "c"]]`.
   */
  sides(): NodeId[][] {
    return this.words
      .join(" ")
      .split("|")
      .map((side) => side.split(" ").filter(Boolean));
  }

  /**
   * Returns the names of the options that were given but never read. The command does not support
   * these options, so they indicate a mistake in the scenario.
   */
  unread(): string[] {
    return [...this.#options.keys()].filter((name) => !this.#read.has(name));
  }
}

function isOption(word: string): boolean {
  return /^[A-Za-z]+=/u.test(word);
}

function wholeNumber(text: string): number {
  invariant(/^\d+$/u.test(text), `not a number: ${text}`);
  return Number(text);
}
