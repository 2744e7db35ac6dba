import type { ComponentType, VNode } from "preact";
import { useLayoutEffect } from "preact/hooks";

import { Store, useStore } from "../browser/store.ts";

const FAILURE_REASON =
  "The server may have been upgraded since you opened the page, or it could not be reached.";

export interface OnDemand<Props> {
  (props: Props): VNode;
  /** Starts loading the code before the component is shown. */
  readonly preload: () => void;
}

/**
 * Returns a component whose code is loaded when it is first shown.
 *
 * @example const Lines = onDemand(async () => (await import("./lines.tsx")).Lines);
 */
export function onDemand<Props extends object>(load: () => Promise<ComponentType<Props>>): OnDemand<Props> {
  const state = new Store<{ readonly Loaded?: ComponentType<Props>; readonly hasFailed?: boolean }>({});
  let loading: Promise<void> | undefined;
  const preload = (): void => {
    loading ??= load().then(
      (Loaded) => state.set({ Loaded }),
      () => state.set({ hasFailed: true }),
    );
  };
  function Component(props: Props): VNode {
    const { Loaded, hasFailed } = useStore(state);
    useLayoutEffect(preload, []);
    if (Loaded) return <Loaded {...props} />;
    return hasFailed ? <LoadFailure /> : <div class="fill" aria-busy="true" />;
  }
  return Object.assign(Component, { preload });
}

/** Gives the `import()` of code that is not a component an error message that says what to do. */
export function withReloadHint<Module>(loading: Promise<Module>): Promise<Module> {
  return loading.catch((cause: unknown) => {
    throw new Error(`${FAILURE_REASON} Reload the page.`, { cause });
  });
}

/** Only a reload helps: browsers remember a failed import, and an upgrade renames the files. */
function LoadFailure(): VNode {
  return (
    <div class="state" role="alert">
      <h2>This part of the page could not be loaded</h2>
      <p>{FAILURE_REASON}</p>
      <button class="button" onClick={() => location.reload()}>
        Reload the page
      </button>
    </div>
  );
}
