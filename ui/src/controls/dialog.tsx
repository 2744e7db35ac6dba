import type { ComponentChildren, VNode } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";

import { IconButton } from "./icon.tsx";

export interface DialogProps {
  readonly title: string;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

/** A modal dialog that is open for as long as it is rendered. */
export function Dialog({ title, onClose, children }: DialogProps): VNode {
  const ref = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const dialog = ref.current;
    dialog?.showModal();
    // `close()` returns the keyboard focus to the element that had it before the dialog opened.
    return () => dialog?.close();
  }, []);
  const closeOnBackdrop = ({ target }: Event): void => {
    if (target === ref.current) onClose();
  };
  return (
    <dialog
      ref={ref}
      class="dialog"
      aria-label={title}
      onClose={onClose}
      onPointerDown={closeOnBackdrop}
      onClickCapture={ignoreDoubleClick}
    >
      <div>
        <h2>{title}</h2>
        {children}
      </div>
      <IconButton icon="close" label="Close" onClick={onClose} />
    </dialog>
  );
}

/** A dialog can open under the pointer, where the second half of a double click would confirm it. */
function ignoreDoubleClick(event: MouseEvent): void {
  if (event.detail < 2 || !(event.target as Element).closest("button")) return;
  event.preventDefault();
  event.stopPropagation();
}
