import type { ComponentChildren, VNode } from "preact";
import { useRef } from "preact/hooks";

import { setParams, useAddress } from "../address/router.ts";
import { useShortcut } from "../browser/shortcuts.ts";
import { Icon } from "./icon.tsx";

export interface SearchFieldProps {
  readonly label: string;
  readonly onEnter?: () => void;
  /** A summary of the matches, shown at the end of the field. */
  readonly children?: ComponentChildren;
}

/** Edits the URL's `find` parameter. The `/` key focuses the field, and Escape clears it. */
export function SearchField({ label, onEnter, children }: SearchFieldProps): VNode {
  const ref = useRef<HTMLInputElement>(null);
  const text = useAddress().get("find");
  const setText = (find: string): void => setParams({ find }, { replace: true });
  useShortcut("/", () => ref.current?.focus());
  const onKeyDown = ({ key }: KeyboardEvent): void => {
    if (key === "Enter") onEnter?.();
    if (key !== "Escape") return;
    setText("");
    ref.current?.blur();
  };
  return (
    <div class="field search">
      <Icon name="search" />
      <input
        ref={ref}
        value={text}
        placeholder={label}
        aria-label={label}
        spellcheck={false}
        onInput={(event) => setText(event.currentTarget.value)}
        onKeyDown={onKeyDown}
      />
      <output>{text && children}</output>
      {!text && <kbd class="hide-phone">/</kbd>}
    </div>
  );
}
