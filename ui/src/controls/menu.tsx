import { createContext, type ComponentChildren, type VNode } from "preact";
import { useContext, useLayoutEffect, useRef, useState } from "preact/hooks";

import { Icon } from "./icon.tsx";
import { showAt, type Point } from "./placement.ts";

export interface MenuProps {
  /** The button that opened the menu, or the pointer's position for a context menu. */
  readonly anchor: HTMLElement | Point;
  readonly label: string;
  /** Must be set if the menu has text fields or a `Pane`, which ARIA allows only in dialogs. */
  readonly hasFields?: boolean;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

export interface MenuButtonProps extends Pick<MenuProps, "label" | "hasFields" | "children"> {
  /** The content of the button. The children are the content of the menu. */
  readonly button: ComponentChildren;
  readonly hasChevron?: boolean;
  readonly class?: string;
}

export interface MenuItemProps {
  readonly onSelect: (event: MouseEvent) => void;
  readonly isCurrent?: boolean;
  readonly keepsOpen?: boolean;
  /** Secondary text at the right edge. */
  readonly hint?: ComponentChildren;
  readonly children: ComponentChildren;
}

const MenuContext = createContext({ hasFields: false, close: (): void => undefined });

/** Returns a function that closes the surrounding menu. */
export function useCloseMenu(): () => void {
  return useContext(MenuContext).close;
}

export function MenuButton(props: MenuButtonProps): VNode {
  const { button, hasChevron, class: className = "button", ...menu } = props;
  const [anchor, setAnchor] = useState<HTMLElement | undefined>(undefined);
  return (
    <>
      <button
        class={className}
        title={menu.label}
        aria-haspopup={menu.hasFields ? "dialog" : "menu"}
        aria-expanded={anchor !== undefined}
        onClick={(event) => setAnchor(anchor ? undefined : event.currentTarget)}
      >
        {button}
        {hasChevron && <Icon name="chevron" />}
      </button>
      {anchor && <Menu {...menu} anchor={anchor} onClose={() => setAnchor(undefined)} />}
    </>
  );
}

/** A popup menu. It closes when the user picks an item, presses Escape, or clicks or tabs away. */
export function Menu({ anchor, label, hasFields = false, onClose, children }: MenuProps): VNode {
  const ref = useRef<HTMLDivElement>(null);
  const [opener] = useState(anchor instanceof HTMLElement ? anchor : (document.activeElement as HTMLElement));
  const close = (): void => {
    opener.focus({ preventScroll: true });
    onClose();
  };
  useLayoutEffect(() => (ref.current ? openMenu(ref.current, anchor, onClose) : undefined), [anchor]);
  const onKeyDown = (event: KeyboardEvent): void => {
    event.stopPropagation();
    if (event.key === "Escape") close();
    else if (event.key === "ArrowDown") moveFocus(event.currentTarget as Element, 1);
    else if (event.key === "ArrowUp") moveFocus(event.currentTarget as Element, -1);
    else return;
    event.preventDefault();
  };
  return (
    <div
      ref={ref}
      class="menu"
      popover="manual"
      role={hasFields ? "dialog" : "menu"}
      aria-label={label}
      tabIndex={-1}
      onKeyDown={onKeyDown}
    >
      <MenuContext.Provider value={{ hasFields, close }}>{children}</MenuContext.Provider>
    </div>
  );
}

export function MenuItem({ onSelect, isCurrent, keepsOpen, hint, children }: MenuItemProps): VNode {
  const { hasFields, close } = useContext(MenuContext);
  const onClick = (event: MouseEvent): void => {
    if (!keepsOpen) close();
    onSelect(event);
  };
  return (
    <button
      type="button"
      class="menu-item"
      role={hasFields ? undefined : "menuitem"}
      aria-current={isCurrent || undefined}
      onClick={onClick}
    >
      <span class="cut">{children}</span>
      {hint && <span class="quiet cut">{hint}</span>}
    </button>
  );
}

/** Shows the menu and keeps it at its anchor. Returns a function that removes the listeners. */
function openMenu(menu: HTMLElement, anchor: HTMLElement | Point, onLeave: () => void): () => void {
  const isButton = anchor instanceof HTMLElement;
  const place = (): void =>
    showAt(
      menu,
      isButton ? anchor.getBoundingClientRect() : { x: anchor.x, y: anchor.y, width: 0, height: 0 },
    );
  const leaveIfOutside = ({ target }: Event): void => {
    if (!menu.contains(target as Node) && !(isButton && anchor.contains(target as Node))) onLeave();
  };
  place();
  (menu.querySelector<HTMLElement>("input, button") ?? menu).focus({ preventScroll: true });
  const observer = new ResizeObserver(place);
  observer.observe(menu);
  const listeners = new AbortController();
  const options = { capture: true, signal: listeners.signal };
  for (const name of ["pointerdown", "focusin"]) document.addEventListener(name, leaveIfOutside, options);
  for (const name of ["scroll", "resize"]) addEventListener(name, place, options);
  return () => {
    observer.disconnect();
    listeners.abort();
  };
}

function moveFocus(menu: Element, offset: number): void {
  const items = [...menu.querySelectorAll<HTMLElement>("input, button, a")];
  const index = items.indexOf(document.activeElement as HTMLElement);
  items.at(index < 0 ? Math.min(offset, 0) : (index + offset) % items.length)?.focus();
}

/** Shows details next to the pointer. */
export function Tooltip({
  at,
  children,
}: {
  readonly at: Point;
  readonly children: ComponentChildren;
}): VNode {
  const ref = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (ref.current) showAt(ref.current, { x: at.x + 12, y: at.y - 12, width: 0, height: 24 });
  });
  return (
    <div ref={ref} class="tip" popover="manual" role="tooltip">
      {children}
    </div>
  );
}
