import { InvalidArgumentError } from "@hearth/errors";

import { MatcherBudget } from "./matcher-budget.ts";
import { createMatcher, type Matcher, type MatcherCondition, type MatchOperator } from "./matcher.ts";
import { formatProfileType, parseProfileType, type ProfileType } from "./profile-type.ts";
import { SelectorLexer, SelectorProblem, type Token } from "./selector-lexer.ts";

/**
 * Parses a Prometheus selector such as `name{label="value",other=~"pattern"}`. Either the name or
 * the braces may be omitted, and `{}` selects everything. The name is converted to a `__name__`
 * matcher at the end of the returned list.
 *
 * @param budget - limits the total cost of all selectors in a request.
 * @throws {InvalidArgumentError} if the selector is invalid. The message gives the line, column and
 *   reason. Callers should add their own context in front of the message.
 */
export function parseSelector(selector: string, budget = MatcherBudget.ofUser()): Matcher[] {
  try {
    return new SelectorParser(selector, budget).parse();
  } catch (error) {
    if (!(error instanceof SelectorProblem)) throw error;
    throw new InvalidArgumentError(`${place(selector, error.position)}: parse error: ${error.message}`, {
      cause: error,
    });
  }
}

class SelectorParser {
  readonly #lexer: SelectorLexer;
  readonly #budget: MatcherBudget;
  readonly #matchers: Matcher[] = [];
  #token: Token;

  constructor(selector: string, budget: MatcherBudget) {
    this.#budget = budget;
    this.#lexer = new SelectorLexer(selector, budget);
    this.#token = this.#lexer.next();
  }

  parse(): Matcher[] {
    const name = this.#token;
    if (name.type === "identifier") this.#advance();
    else if (name.type !== "{") throw unexpected(name, "");
    if (this.#isAt("{")) this.#braces();
    if (!this.#isAt("end")) throw unexpected(this.#token, "");
    if (name.type === "identifier") this.#add(name, { name: "__name__", operator: "=", value: name.text });
    return this.#matchers;
  }

  /** Parses a list of matchers, such as `{}`, `{a="b"}` or `{a="b",}`. */
  #braces(): void {
    this.#advance();
    while (!this.#isAt("}")) {
      this.#matcher();
      if (this.#isAt("}")) break;
      if (!this.#isAt(",")) throw unexpected(this.#token, ' in label matching, expected "," or "}"');
      this.#advance();
    }
    this.#advance();
  }

  /** Parses `name="value"`, `"name"="value"`, or just a quoted metric name. */
  #matcher(): void {
    const name = this.#token;
    if (name.type !== "identifier" && name.type !== "string") {
      throw unexpected(name, ' in label matching, expected identifier or "}"');
    }
    this.#advance();
    if (name.type === "string" && (this.#isAt(",") || this.#isAt("}"))) {
      this.#add(name, { name: "__name__", operator: "=", value: name.text });
      return;
    }
    if (!this.#isAt("operator")) {
      throw unexpected(this.#token, " in label matching, expected label matching operator");
    }
    const operator = this.#token.text as MatchOperator;
    this.#advance();
    if (!this.#isAt("string")) throw unexpected(this.#token, " in label matching, expected string");
    this.#add(name, { name: name.text, operator, value: this.#token.text });
    this.#advance();
  }

  #add(at: Token, condition: MatcherCondition): void {
    try {
      this.#matchers.push(createMatcher(condition, this.#budget));
    } catch (error) {
      if (!(error instanceof InvalidArgumentError)) throw error;
      throw new SelectorProblem(error.message, at.start);
    }
  }

  #isAt(type: Token["type"]): boolean {
    return this.#token.type === type;
  }

  #advance(): void {
    this.#token = this.#lexer.next();
  }
}

function unexpected(token: Token, context: string): SelectorProblem {
  return new SelectorProblem(`unexpected ${token.description}${context}`, token.start);
}

/** Formats a position as `line:column`. Both start at 1, and the column counts bytes. */
function place(selector: string, position: number): string {
  if (selector === "") return "unknown position";
  const before = selector.slice(0, position);
  const lineStart = before.lastIndexOf("\n") + 1;
  return `${before.split("\n").length}:${Buffer.byteLength(before.slice(lineStart)) + 1}`;
}

/**
 * Parses a selector from a user's request.
 *
 * @param failure - the prefix for error messages.
 * @throws {InvalidArgumentError} if the selector is invalid or exceeds the budget.
 */
export function parseUserSelector(
  selector: string,
  failure: string,
  budget: MatcherBudget = MatcherBudget.ofUser(),
): readonly Matcher[] {
  try {
    return parseSelector(selector, budget);
  } catch (error) {
    if (!(error instanceof InvalidArgumentError)) throw error;
    throw new InvalidArgumentError(`${failure}: ${error.message}`, { cause: error });
  }
}

/**
 * Dashboards send selectors of the form `<profile type ID>{}`. If a condition asks for such a
 * metric name, this function returns a condition on the profile type instead.
 */
export function asProfileType(condition: MatcherCondition): MatcherCondition {
  if (condition.name !== "__name__" || condition.operator !== "=") return condition;
  const type = profileTypeOrNone(condition.value);
  return type ? { name: "__profile_type__", operator: "=", value: formatProfileType(type) } : condition;
}

/** Parses a profile type ID, or returns undefined if the ID is malformed. */
export function profileTypeOrNone(id: string): ProfileType | undefined {
  try {
    return parseProfileType(id);
  } catch (error) {
    if (error instanceof InvalidArgumentError) return undefined;
    throw error;
  }
}
