import { render, type VNode } from "preact";

/** Shows a dialog in a root of its own, which outlives what opened it and inherits no styles. */
export function openDialog(dialogOf: (close: () => void) => VNode): void {
  const root = document.body.appendChild(document.createElement("div"));
  const close = (): void => {
    removeEventListener("popstate", close);
    render(null, root);
    root.remove();
  };
  addEventListener("popstate", close);
  render(dialogOf(close), root);
}
