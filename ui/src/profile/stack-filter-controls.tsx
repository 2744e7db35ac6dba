import { parseFunctionName } from "@hearth/analysis";
import type { VNode } from "preact";

import { currentAddress, setParams, useAddress } from "../address/router.ts";
import { may } from "../api/config.ts";
import { IconButton } from "../controls/icon.tsx";
import { MenuItem } from "../controls/menu.tsx";
import { withReloadHint } from "../controls/on-demand.tsx";
import { showToast } from "../controls/toast.tsx";
import {
  filteredFunctions,
  setStackFilter,
  STACK_FILTER_KINDS,
  stackFilterOf,
} from "../selection/selection.ts";

/**
 * The items that the context menus of flame graph frames and table rows offer for a function, if
 * the profiles are stored on the server.
 */
export function FunctionMenuItems({ name }: { readonly name: string }): VNode {
  const showsGraph = currentAddress.value.get("panes") === "table" && { panes: "" };
  const record = (): void =>
    void withReloadHint(import("../rules/rule-dialog.tsx")).then(
      ({ openRuleDialog }) => openRuleDialog(name),
      (error: Error) => showToast(error.message),
    );
  return (
    <>
      <MenuItem onSelect={() => setParams({ fn: name, tab: "lines", focus: "", line: "", ...showsGraph })}>
        Lines
      </MenuItem>
      {may("edit") && <MenuItem onSelect={record}>Record as a metric</MenuItem>}
      <hr />
      <StackFilterItems name={name} />
    </>
  );
}

export function StackFilterItems({ name }: { readonly name: string }): VNode {
  const address = useAddress();
  const keep = (): void => setParams({ ...setStackFilter(address, name, "with"), focus: "", fn: "" });
  const drop = (): void => setParams({ ...setStackFilter(address, name, "without"), focus: "", fn: "" });
  return (
    <>
      <MenuItem onSelect={keep}>Keep only stacks with this function</MenuItem>
      <MenuItem onSelect={drop}>Drop stacks with this function</MenuItem>
    </>
  );
}

/** Shows the stack filters in the URL as removable chips. */
export function StackFilterChips(): VNode[] {
  const address = useAddress();
  const remove = (name: string): void => {
    // The keyboard focus would otherwise be lost together with the chip.
    document.querySelector("main")?.focus({ preventScroll: true });
    setParams(setStackFilter(address, name, undefined));
  };
  return STACK_FILTER_KINDS.flatMap((kind) =>
    filteredFunctions(address, kind).map((name) => {
      const { short } = parseFunctionName(name);
      return (
        <span key={`${kind} ${name}`} class="chip">
          <span class="cut" title={`Only stacks ${kind} ${name}`}>
            stacks {kind} <b>{short}</b>
          </span>
          <IconButton
            class=""
            icon="close"
            label={`Remove the filter on ${short}`}
            onClick={() => remove(name)}
          />
        </span>
      );
    }),
  );
}

/** A button for empty results that removes the stack filters, if there are any. */
export function RemoveStackFilters(): VNode | null {
  if (!stackFilterOf(useAddress())) return null;
  return (
    <button class="button" onClick={() => setParams({ with: "", without: "" })}>
      Show all stacks
    </button>
  );
}
