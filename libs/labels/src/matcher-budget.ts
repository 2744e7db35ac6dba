import { InvalidArgumentError } from "@hearth/errors";
import type { MatchWork } from "./pattern-machine.ts";

/** More matchers than any Grafana view creates, and few enough to check against every series. */
const MAX_MATCHERS = 100;
/** Matchers that the server may add to the user's, such as one for the profile type. */
const ADDED_MATCHERS = 10;
/**
 * Limit on the compiled size of all regular expressions of a request, in instructions. Compiling a
 * thousand instructions takes some milliseconds. A pattern of 4 KiB stays below the limit unless it
 * has counted repetitions or many classes such as `\pL`.
 */
const MAX_INSTRUCTIONS = 10_000;
/**
 * Limit on the length of all regular expressions of a request. It allows a list of tens of
 * thousands of names, which takes 50 ms to parse.
 */
const MAX_CHARACTERS = 256 * 2 ** 10;
/** The maximum number of escape sequences in the selectors of a request. Each takes up to 1 µs. */
const MAX_ESCAPES = 30_000;

/**
 * Limits on the work of matching label values against the regular expressions of a request, in
 * steps of up to 0.1 µs. An ordinary regular expression takes one to five steps per value.
 */
export const MatchingLimit = {
  /** For the main thread, which serves all clients. */
  mainThread: 400_000,
  /** For worker threads, which block nobody else. */
  workerThread: 20_000_000,
} as const;

interface Limits {
  readonly matchers: number;
  readonly characters: number;
  readonly escapes: number;
  readonly instructions: number;
  readonly matchingSteps: number;
}

/**
 * Limits the total cost of the matchers of one request. They are evaluated for every series, before
 * anything else limits the query.
 */
export class MatcherBudget implements MatchWork {
  readonly #limits: Limits;
  #matchers = 0;
  #characters = 0;
  #escapes = 0;
  #instructions = 0;
  #matchingSteps = 0;

  private constructor(limits: Limits) {
    this.#limits = limits;
  }

  /** Creates a budget for code that parses a user's matchers but does not evaluate them. */
  static ofUser(): MatcherBudget {
    return new MatcherBudget({
      matchers: MAX_MATCHERS,
      escapes: MAX_ESCAPES,
      characters: MAX_CHARACTERS,
      instructions: MAX_INSTRUCTIONS,
      matchingSteps: Infinity,
    });
  }

  /**
   * Creates a budget for evaluating matchers that another part of the server has sent.
   *
   * @param matchingSteps - a {@link MatchingLimit}.
   */
  static ofServer(matchingSteps: number): MatcherBudget {
    return new MatcherBudget({
      matchers: MAX_MATCHERS + ADDED_MATCHERS,
      escapes: MAX_ESCAPES,
      characters: MAX_CHARACTERS,
      instructions: MAX_INSTRUCTIONS,
      matchingSteps,
    });
  }

  /** Creates a budget without limits, for matchers that have already been checked. */
  static unlimited(): MatcherBudget {
    return new MatcherBudget({
      matchers: Infinity,
      escapes: Infinity,
      characters: Infinity,
      instructions: Infinity,
      matchingSteps: Infinity,
    });
  }

  /** @throws {InvalidArgumentError} if the request has too many matchers. */
  addMatcher(): void {
    if (++this.#matchers <= this.#limits.matchers) return;
    throw new InvalidArgumentError(
      `too many label matchers: the limit is ${this.#limits.matchers} per request. ` +
        'To select several values of one label, use one regular expression: name=~"a|b|c"',
    );
  }

  /**
   * Counts an escape sequence in a quoted string.
   *
   * @throws {InvalidArgumentError} if the request has too many escape sequences.
   */
  addEscape(): void {
    if (++this.#escapes <= this.#limits.escapes) return;
    throw new InvalidArgumentError(
      `too many escape sequences: the limit is ${this.#limits.escapes} per request. A string in backticks needs none`,
    );
  }

  /**
   * @throws {InvalidArgumentError} if the regular expressions of the request are too long in total.
   */
  addPattern(pattern: string): void {
    this.#characters += pattern.length;
    if (this.#characters <= this.#limits.characters) return;
    throw new InvalidArgumentError(
      `regular expression is too long: together with the others in the request it has ${this.#characters} characters, ` +
        `and the limit is ${this.#limits.characters}`,
    );
  }

  /**
   * Compiled size of the regular expressions so far, in instructions. Simple ones, such as prefixes
   * and lists of names, do not count.
   */
  get instructionCount(): number {
    return this.#instructions;
  }

  /**
   * @throws {InvalidArgumentError} if the regular expressions of the request are too large in
   * total.
   */
  addInstructions(count: number): void {
    this.#instructions += count;
    if (this.#instructions <= this.#limits.instructions) return;
    throw new InvalidArgumentError(
      `regular expression is too complex: together with the others in the request it compiles to ${this.#instructions} instructions, ` +
        `and the limit is ${this.#limits.instructions}. Repetitions such as {0,1000} multiply what they repeat: use * or + instead. Wide ranges of characters are expensive with (?i)`,
    );
  }

  /** @throws {InvalidArgumentError} if matching label values takes too many steps. */
  spend(steps: number): void {
    this.#matchingSteps += steps;
    if (this.#matchingSteps <= this.#limits.matchingSteps) return;
    throw new InvalidArgumentError(
      "matching the regular expressions of the request against the label values in its time range takes too long: " +
        `the limit is ${this.#limits.matchingSteps} steps. Optional parts and several .* in one expression multiply the work: ` +
        'use fewer, or list the values: name=~"a|b|c"',
    );
  }
}
