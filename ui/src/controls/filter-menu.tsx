import {
  addFilter,
  formatFilters,
  isUserLabel,
  parseFilters,
  removeFilter,
  selectorOf,
  type Filter,
} from "@hearth/reports/text/filters";
import { plural } from "@hearth/reports/text/numbers";
import type { TimeRange } from "@hearth/reports/text/time-range";
import type { VNode } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";

import { labelLookup } from "../api/labels.ts";
import { useQuery } from "../api/use-query.ts";
import { withPastedId } from "../selection/sample-ids.ts";
import { complete, completionAt, matchingChoices, type Completion } from "./filter-completion.ts";
import { useCloseMenu } from "./menu.tsx";

export interface FilterMenuProps {
  /** The filters as they appear in the URL. The text may contain a syntax error. */
  readonly value: string;
  readonly onChange: (value: string) => void;
  /** The menu offers the labels that this service had during `range`. */
  readonly service: string;
  readonly range: TimeRange;
}

interface Draft {
  readonly text: string;
  readonly caret: number;
  /** The index of the choice that the arrow keys have reached. Without one, Enter applies the text. */
  readonly active?: number | undefined;
}

interface Choices {
  readonly choices: readonly string[];
  /** Says what the list holds. Screen readers announce it, because the focus stays in the field. */
  readonly summary: string;
}

const MAX_CHOICES = 100;

/** A field for filters, above the label names or values that fit at its caret. It is an ARIA combobox. */
export function FilterMenu({ value, onChange, service, range }: FilterMenuProps): VNode {
  const ref = useRef<HTMLInputElement>(null);
  const id = useId();
  const close = useCloseMenu();
  const [{ text, caret, active }, setDraft] = useState<Draft>({ text: value, caret: value.length });
  const [submitted, setSubmitted] = useState(value);
  const completion = completionAt(text, caret);
  const { choices, summary } = useChoices(completion, { service, range });
  const activeChoice = active === undefined ? undefined : choices[active];

  const write = (draft: Draft): void => {
    // The text must be in the field before the caret can be placed.
    ref.current!.value = draft.text;
    ref.current!.focus({ preventScroll: true });
    ref.current!.setSelectionRange(draft.caret, draft.caret);
    setDraft(draft);
  };
  // This module loads on demand, so at first the menu opens before this field exists to get focus.
  useLayoutEffect(() => write({ text, caret }), []);
  useLayoutEffect(
    () => document.getElementById(`${id}-${active}`)?.scrollIntoView({ block: "nearest" }),
    [active],
  );

  const submit = (typed: string, adjust = (filters: readonly Filter[]) => filters): void => {
    // Strip the braces from a selector that was pasted from Grafana. The opening brace becomes a
    // space, so that the position of a syntax error still matches the text in the field.
    const bare = withPastedId(typed).replace(/^\{(.*)\}$/u, " $1");
    const { filters, error } = parseFilters(bare);
    setSubmitted(bare);
    if (error) return ref.current?.setSelectionRange(error.index, typed.length);
    close();
    onChange(formatFilters(adjust(filters)));
  };
  const choose = (choice: string, { shiftKey }: { readonly shiftKey: boolean }): void => {
    const completed = complete(completion!, choice);
    write(completed);
    const { filter } = completed;
    if (!filter) return;
    const chosen: Filter = shiftKey ? { name: filter.name, operator: "!=", value: choice } : filter;
    submit(completed.text, (filters) => addFilter(removeFilter(filters, filter), chosen));
  };
  const followCaret = ({ currentTarget: field }: { readonly currentTarget: HTMLInputElement }): void => {
    const position = field.selectionStart ?? 0;
    setDraft((old) =>
      old.text === field.value && old.caret === position ? old : { text: field.value, caret: position },
    );
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.isComposing) return;
    if (event.key === "ArrowDown" || event.key === "ArrowUp") {
      // The field itself is a stop between the last choice and the first.
      const stops = choices.length + 1;
      const next = ((active ?? choices.length) + (event.key === "ArrowDown" ? 1 : stops - 1)) % stops;
      setDraft({ text, caret, active: next < choices.length ? next : undefined });
    } else if (activeChoice === undefined) return;
    else if (event.key === "Enter") choose(activeChoice, event);
    else if (event.key === "Tab" && !event.shiftKey) write(complete(completion!, activeChoice));
    else return;
    event.preventDefault();
    // The menu would otherwise move the focus.
    event.stopPropagation();
  };
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    submit(ref.current!.value);
  };

  return (
    <>
      <form class="menu-form" onSubmit={onSubmit}>
        <div class="field">
          <input
            ref={ref}
            class="mono"
            role="combobox"
            aria-label="Filters"
            aria-autocomplete="list"
            aria-controls={id}
            aria-expanded={choices.length > 0}
            aria-activedescendant={activeChoice === undefined ? undefined : `${id}-${active}`}
            aria-invalid={parseFilters(submitted).error !== undefined}
            placeholder='region="eu",version=~"2.*"'
            autocapitalize="off"
            autocomplete="off"
            spellcheck={false}
            onInput={followCaret}
            onClick={followCaret}
            onKeyUp={followCaret}
            onKeyDown={onKeyDown}
          />
          <kbd>Enter</kbd>
        </div>
        <FilterError text={submitted} />
        <p class="quiet">You can also paste a span or trace ID.</p>
      </form>
      <hr />
      <p class="menu-note quiet" role="status">
        {summary}
      </p>
      <div
        id={id}
        role="listbox"
        aria-label={completion?.label ? "Values" : "Labels"}
        hidden={choices.length === 0}
      >
        {choices.map((choice, index) => (
          <div
            key={choice}
            id={`${id}-${index}`}
            class="menu-item"
            role="option"
            aria-selected={index === active}
            // The field keeps the focus, and a phone keeps its keyboard.
            onMouseDown={(event) => event.preventDefault()}
            onClick={(event) => choose(choice, event)}
          >
            <span class="cut">{choice}</span>
          </div>
        ))}
      </div>
    </>
  );
}

/** Describes the syntax error in `text`, and marks its position. */
export function FilterError({ text }: { readonly text: string }): VNode | null {
  const { error } = parseFilters(text);
  if (!error) return null;
  return (
    <p class="filter-error" role="alert">
      <span class="bad">
        {error.message} at position {error.index + 1}:
      </span>
      <code>
        {text.slice(0, error.index)}
        <mark>{text.slice(error.index) || " "}</mark>
      </code>
    </p>
  );
}

/** Loads a service's label names, or the values of one label, and keeps those that fit the typed text. */
function useChoices(
  completion: Completion | undefined,
  { service, range }: Pick<FilterMenuProps, "service" | "range">,
): Choices {
  const name = completion?.label?.name;
  const {
    data = [],
    error,
    isLoading,
  } = useQuery(
    ["filter choices", service, range, name],
    async (signal) => {
      const { names, values } = labelLookup(range, signal);
      const selector = selectorOf(service);
      return name ? await values(selector, name) : (await names(selector)).filter(isUserLabel);
    },
    { isBackground: true },
  );
  if (!completion) return { choices: [], summary: "Nothing to suggest here" };
  if (isLoading || error) return { choices: [], summary: error?.message ?? "Loading…" };
  const matches = matchingChoices(completion, data);
  const count = name ? `${plural(matches.length, "value")} of ${name}` : plural(matches.length, "label");
  const more = matches.length > MAX_CHOICES ? `. Type to find more than these ${MAX_CHOICES}.` : "";
  return { choices: matches.slice(0, MAX_CHOICES), summary: count + more };
}
