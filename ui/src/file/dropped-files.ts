import { Store } from "../browser/store.ts";
import { withReloadHint } from "../controls/on-demand.tsx";
import { showToast } from "../controls/toast.tsx";

export const isDraggingFile = new Store(false);
/** Receives dropped executables and debug files, while a view has a use for them. */
export const onElfDrop = new Store<((files: readonly File[]) => void) | undefined>(undefined);

/** Lets the user drop a file anywhere, in any view. */
export function acceptDroppedFiles(): void {
  addEventListener("dragover", (event) => {
    if (!event.dataTransfer?.types.includes("Files")) return;
    event.preventDefault();
    isDraggingFile.set(true);
  });
  addEventListener("dragleave", () => isDraggingFile.set(false));
  addEventListener("drop", (event) => {
    isDraggingFile.set(false);
    const files = [...(event.dataTransfer?.files ?? [])];
    if (files.length === 0) return;
    event.preventDefault();
    takeDropped(files).catch((error: unknown) => showToast((error as Error).message));
  });
}

async function takeDropped(files: readonly File[]): Promise<void> {
  const upload = onElfDrop.value;
  // Reading a dropped folder fails. We pass it on to `openFile`, so that the page explains why.
  const start =
    upload &&
    (await files[0]!
      .slice(0, 4)
      .text()
      .catch(() => ""));
  if (start === "\u007FELF") upload!(files);
  else await (await withReloadHint(import("./open-file.ts"))).openFile(files[0]!);
}
