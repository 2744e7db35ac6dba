import { literalPattern } from "@hearth/labels/literal-pattern";
import { formatLabelName, type Filter, type Operator } from "@hearth/reports/text/filters";
import { compareNames } from "@hearth/reports/text/names";
import { printableJson } from "@hearth/reports/text/printable";

/** The label name or value that the user is typing. */
export interface Completion {
  /** The label whose value is being typed. It is undefined while a name is being typed. */
  readonly label?: Omit<Filter, "value">;
  /** The part before the caret, without quotes. */
  readonly typed: string;
  /** The text on either side of the name or value, which a choice leaves as it is. */
  readonly before: string;
  readonly after: string;
}

/** The text of the field after a choice. */
export interface Completed {
  readonly text: string;
  readonly caret: number;
  /** The filter that a chosen value has finished. */
  readonly filter?: Filter;
}

/** A string that may lack its closing quote, an operator, a comma, or a word. */
const TOKEN = /"(?:[^"\\]|\\.|\\$)*("?)|=~|![=~]?|[=,]|[^\s"=!,{}]+/gsu;
const OPERATORS: ReadonlySet<string> = new Set(["=", "!=", "=~", "!~"]);

/** Says what can be completed at the caret, in filters that may be unfinished. */
export function completionAt(text: string, caret: number): Completion | undefined {
  const all = [...text.slice(0, caret).matchAll(TOKEN)];
  const tokens = all.slice(all.findLastIndex(([token]) => token === ",") + 1);
  const last = tokens.at(-1);
  const isTyping = last && last.index + last[0].length === caret && !last[1] && !OPERATORS.has(last[0]);
  const [name, operator, value, extra] = (isTyping ? tokens.slice(0, -1) : tokens).map(([token]) => token);
  const typed = isTyping ? unquote(last[0]) : "";
  const before = text.slice(0, isTyping ? last.index : caret);
  const rest = text.slice(caret);
  if (name === undefined) return { typed, before, after: rest.replace(/^[\w.]*/u, "") };
  if (operator === undefined || !OPERATORS.has(operator) || extra !== undefined) return undefined;
  // The field opens with the caret behind the last filter, where the user wants to add another.
  if (value !== undefined) return { typed, before: `${before.trimEnd()},`, after: rest };
  const tail = isTyping && last[0].startsWith('"') ? /^[^",]*"?/u : /^(?:"[^"]*"|[^\s",}]*)/u;
  const label = { name: unquote(name), operator: operator as Operator };
  return { label, typed, before, after: rest.replace(tail, "") };
}

/** Returns the choices that contain the typed text. Those that begin with it come first. */
export function matchingChoices({ typed }: Completion, choices: readonly string[]): string[] {
  const lower = typed.toLowerCase();
  const isPrefixed = (choice: string): number => Number(choice.toLowerCase().startsWith(lower));
  return choices
    .filter((choice) => choice.toLowerCase().includes(lower))
    .sort((a, b) => isPrefixed(b) - isPrefixed(a) || compareNames(a, b));
}

/** Puts a choice into the text. A new name is followed by `="`, so that its values come next. */
export function complete({ label, before, after }: Completion, choice: string): Completed {
  if (!label) {
    const hasOperator = /^[=!]/u.test(after.trimStart());
    const start = before + formatLabelName(choice) + (hasOperator ? "" : '="');
    return { text: start + after, caret: start.length };
  }
  const value = label.operator.endsWith("~") ? literalPattern([choice]) : choice;
  const start = before + printableJson(value);
  return { text: start + after, caret: start.length, filter: { ...label, value } };
}

function unquote(token: string): string {
  return token.replaceAll(/\\(.?)|"/gsu, "$1");
}
