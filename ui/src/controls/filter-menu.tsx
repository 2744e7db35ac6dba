import {
  addFilter,
  formatFilters,
  isUserLabel,
  parseFilters,
  selectorOf,
} from "@hearth/reports/text/filters";
import { compareNames } from "@hearth/reports/text/names";
import type { TimeRange } from "@hearth/reports/text/time-range";
import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

import { querier } from "../api/client.ts";
import { useQuery } from "../api/use-query.ts";
import { withPastedId } from "../selection/sample-ids.ts";
import { MenuItem, useCloseMenu } from "./menu.tsx";
import { Pane } from "./pane.tsx";

export interface FilterMenuProps {
  /** The filters as they appear in the URL. The text may contain a syntax error. */
  readonly value: string;
  readonly onChange: (value: string) => void;
  /** The menu offers the labels that this service had during `range`. */
  readonly service: string;
  readonly range: TimeRange;
}

const MAX_CHOICES = 100;

/** Lets the user pick a label and then one of its values, or type the filters. */
export function FilterMenu({ value, onChange, service, range }: FilterMenuProps): VNode {
  const [name, setName] = useState("");
  const scope = { matchers: [selectorOf(service)], start: range.fromMs, end: range.toMs };
  const names = useQuery(["label names", scope], (signal) => querier("labelNames", scope, signal));
  const values = useQuery(name ? ["label values", scope, name] : undefined, (signal) =>
    querier("labelValues", { ...scope, name }, signal),
  );
  const add = (chosen: string, { shiftKey }: { shiftKey: boolean }): void =>
    onChange(
      formatFilters(
        addFilter(parseFilters(value).filters, { name, operator: shiftKey ? "!=" : "=", value: chosen }),
      ),
    );
  if (name)
    return (
      <Pane query={values}>
        {(data) => <Choices label={`Find a value of ${name}`} choices={data.names ?? []} onSelect={add} />}
      </Pane>
    );
  return (
    <>
      <FilterField value={value} onChange={onChange} />
      <hr />
      <Pane query={names}>
        {(data) =>
          data.names?.filter(isUserLabel).map((each) => (
            <MenuItem key={each} keepsOpen onSelect={() => setName(each)}>
              {each}
            </MenuItem>
          ))
        }
      </Pane>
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

export interface ChoicesProps {
  readonly label: string;
  readonly choices: readonly string[];
  readonly onSelect: (choice: string, event: { shiftKey: boolean }) => void;
}

/** Lists menu items below a search field. Enter picks the first match. */
export function Choices({ label, choices, onSelect }: ChoicesProps): VNode {
  const ref = useRef<HTMLInputElement>(null);
  const [search, setSearch] = useState("");
  const close = useCloseMenu();
  useLayoutEffect(() => ref.current?.focus(), []);
  const matches = choices
    .filter((choice) => choice.toLowerCase().includes(search.toLowerCase()))
    .sort(compareNames);
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== "Enter" || matches[0] === undefined) return;
    event.preventDefault();
    close();
    onSelect(matches[0], event);
  };
  return (
    <>
      <div class="menu-form">
        <div class="field">
          <input
            ref={ref}
            aria-label={label}
            placeholder={label}
            onInput={(event) => setSearch(event.currentTarget.value)}
            onKeyDown={onKeyDown}
          />
        </div>
        {matches.length === 0 && <p class="quiet">No matches</p>}
        {matches.length > MAX_CHOICES && (
          <p class="quiet">
            Showing {MAX_CHOICES} of {matches.length}. Type to find others.
          </p>
        )}
      </div>
      {matches.slice(0, MAX_CHOICES).map((choice) => (
        <MenuItem key={choice} onSelect={(event) => onSelect(choice, event)}>
          {choice}
        </MenuItem>
      ))}
    </>
  );
}

function FilterField({ value, onChange }: Pick<FilterMenuProps, "value" | "onChange">): VNode {
  const ref = useRef<HTMLInputElement>(null);
  const [draft, setDraft] = useState(value);
  const [submitted, setSubmitted] = useState(value);
  const close = useCloseMenu();
  // This module loads on demand, so at first the menu opens before this field exists to get focus.
  useLayoutEffect(() => ref.current?.focus({ preventScroll: true }), []);
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    // Strip the braces from a selector that was pasted from Grafana. The opening brace becomes a
    // space, so that the position of a syntax error still matches the text in the field.
    const text = withPastedId(draft).replace(/^\{(.*)\}$/u, " $1");
    const { filters, error } = parseFilters(text);
    setSubmitted(text);
    if (error) return ref.current?.setSelectionRange(error.index, draft.length);
    close();
    onChange(formatFilters(filters));
  };
  return (
    <form class="menu-form" onSubmit={onSubmit}>
      <div class="field">
        <input
          ref={ref}
          class="mono"
          value={draft}
          aria-label="Filters"
          aria-invalid={parseFilters(submitted).error !== undefined}
          placeholder='region="eu",version=~"2.*"'
          spellcheck={false}
          onInput={(event) => setDraft(event.currentTarget.value)}
        />
        <kbd>Enter</kbd>
      </div>
      <FilterError text={submitted} />
      <p class="quiet">You can also paste a span or trace ID.</p>
    </form>
  );
}
