import { InvalidArgumentError } from "@hearth/errors";
import type { MatchWork } from "./pattern-machine.ts";

/**
 * The maximum number of label matchers in a request. This is more than any Grafana view needs, but
 * still cheap enough to evaluate against every series.
 */
const MAX_MATCHERS = 100;
/** Headroom for matchers that the server adds to a request, such as one for the profile type. */
const ADDED_MATCHERS = 10;
/**
 * The maximum total number of instructions that a request's regular expressions may compile to.
 * Compiling takes a few milliseconds per thousand instructions. Even a 4 KiB pattern stays within
 * the limit, unless it uses counted repetitions or many Unicode classes such as `\pL`.
 */
const MAX_INSTRUCTIONS = 10_000;
/**
 * The maximum combined length of the regular expressions in a request. This is enough for a pattern
 * that lists tens of thousands of names. Parsing such a pattern takes 50 ms.
 */
const MAX_CHARACTERS = 256 * 2 ** 10;
/** The maximum number of escape sequences in a request. Each takes up to 1 µs to parse. */
const MAX_ESCAPES = 30_000;

/**
 * Limits on how much work a request may spend on matching label values against regular expressions.
 * Work is measured in steps, each of which takes up to 0.1 µs. A typical expression needs one to
 * five steps per value.
 */
export const MAX_MATCHING_STEPS = {
  /** This limit is low, because slow matching on the main thread delays all clients. */
  mainThread: 400_000,
  /**
   * The limit for matching in worker threads. It is higher than `mainThread`, because slow matching
   * in a worker does not block the main thread.
   */
  workerThread: 20_000_000,
} as const;

const USER_LIMITS = {
  matchers: MAX_MATCHERS,
  characters: MAX_CHARACTERS,
  escapes: MAX_ESCAPES,
  instructions: MAX_INSTRUCTIONS,
  matchingSteps: Infinity,
};

type Limits = Readonly<typeof USER_LIMITS>;

/**
 * Limits the total cost of the label matchers in one request. Matchers need their own budget
 * because they run against every series before any other query limit applies.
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
    return new MatcherBudget(USER_LIMITS);
  }

  /**
   * Creates a budget for evaluating matchers that were sent by another Hearth service.
   *
   * @param matchingSteps - the limit on matching work, taken from {@link MAX_MATCHING_STEPS}.
   */
  static ofServer(matchingSteps: number): MatcherBudget {
    return new MatcherBudget({ ...USER_LIMITS, matchers: MAX_MATCHERS + ADDED_MATCHERS, matchingSteps });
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

  /**
   * Counts one more matcher against the budget.
   *
   * @throws {InvalidArgumentError} if the request has too many matchers.
   */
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
   * Counts the length of a regular expression against the budget.
   *
   * @throws {InvalidArgumentError} if the combined length of the request's regular expressions
   *   exceeds the limit.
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
   * The total number of instructions in the regular expressions added so far. Simple patterns, such
   * as prefixes and lists of names, are not compiled and add nothing to this count.
   */
  get instructionCount(): number {
    return this.#instructions;
  }

  /**
   * Counts the compiled size of a regular expression against the budget.
   *
   * @throws {InvalidArgumentError} if the request's regular expressions have too many instructions
   *   in total.
   */
  addInstructions(count: number): void {
    this.#instructions += count;
    if (this.#instructions <= this.#limits.instructions) return;
    throw new InvalidArgumentError(
      `regular expression is too complex: together with the others in the request it compiles to ${this.#instructions} instructions, ` +
        `and the limit is ${this.#limits.instructions}. Repetitions such as {0,1000} multiply what they repeat: use * or + instead. Wide ranges of characters are expensive with (?i)`,
    );
  }

  /**
   * Charges `steps` units of matching work to the budget.
   *
   * @throws {InvalidArgumentError} if the request has used too many steps.
   */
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
