import { formatFilters, parseFilters, removeFilter, type Filter } from "@hearth/reports/text/filters";
import type { VNode } from "preact";
import { useRef } from "preact/hooks";

import type { FilterMenuProps } from "./filter-menu.tsx";
import { Icon, IconButton } from "./icon.tsx";
import { MenuButton } from "./menu.tsx";
import { onDemand } from "./on-demand.tsx";

const FilterMenu = onDemand(async () => (await import("./filter-menu.tsx")).FilterMenu);

const OPERATOR_WORDS = { "=": "is", "!=": "is not", "=~": "matches", "!~": "does not match" } as const;

/** Shows filters as removable chips, followed by a button for adding and editing filters. */
export function FilterChips(props: FilterMenuProps): VNode {
  const ref = useRef<HTMLDivElement>(null);
  const { filters, error } = parseFilters(props.value);
  const remove = (filter: Filter): void => {
    // Move the keyboard focus to the Filter button, or it would be lost when the chip is removed.
    ref.current?.querySelector<HTMLElement>("[aria-haspopup]")?.focus();
    props.onChange(formatFilters(removeFilter(filters, filter)));
  };
  return (
    <div ref={ref} class="chips">
      {filters.map((filter) => (
        <span class="chip">
          <span class="cut" title={formatFilters([filter])}>
            {filter.name} {OPERATOR_WORDS[filter.operator]} <b>{filter.value || "empty"}</b>
          </span>
          <IconButton
            class=""
            icon="close"
            label={`Remove the ${filter.name} filter`}
            onClick={() => remove(filter)}
          />
        </span>
      ))}
      <MenuButton
        label="Filter by label"
        hasFields
        class={error ? "button bad" : "button bare"}
        button={
          error ? (
            "Fix the filter"
          ) : (
            <>
              <Icon name="plus" />
              Filter
            </>
          )
        }
      >
        <FilterMenu {...props} />
      </MenuButton>
    </div>
  );
}
