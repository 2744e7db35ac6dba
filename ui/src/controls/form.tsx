import { render, type VNode } from "preact";
import { useState } from "preact/hooks";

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

interface SaveState {
  readonly isSaving?: boolean;
  readonly problem?: string | undefined;
}

/** Tracks the request that saves a form. Pass that request to `track`. */
export function useSaveState(onSaved: () => void): SaveState & { track: (saving: Promise<unknown>) => void } {
  const [state, setState] = useState<SaveState>({});
  const track = (saving: Promise<unknown>): void => {
    setState({ isSaving: true });
    saving.then(onSaved, (error: Error) => setState({ problem: error.message }));
  };
  return { ...state, track };
}

export function FormError({ problem }: Pick<SaveState, "problem">): VNode | null {
  if (!problem) return null;
  return (
    <p class="bad" role="alert">
      {problem}
    </p>
  );
}
