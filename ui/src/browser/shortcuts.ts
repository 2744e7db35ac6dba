import { useLayoutEffect } from "preact/hooks";

/** Runs `action` when `key` is pressed, unless the user is typing or is in a menu or dialog. */
export function useShortcut(key: string, action: () => void): void {
  useLayoutEffect(() => {
    const listener = (event: KeyboardEvent): void => {
      // Ctrl plus Alt does not count as a command: Windows reports AltGr that way, and many
      // keyboard layouts need AltGr to type the shortcuts `[` and `]`.
      const isCommand = event.metaKey || (event.ctrlKey && !event.altKey);
      if (event.key !== key || isCommand || event.defaultPrevented) return;
      if ((event.target as Element).closest("input, textarea, select, dialog, [popover]")) return;
      event.preventDefault();
      action();
    };
    document.addEventListener("keydown", listener);
    return () => document.removeEventListener("keydown", listener);
  });
}
