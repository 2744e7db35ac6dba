import type { FileFormat } from "@hearth/formats/table";

import { currentAddress, linkTo, navigate } from "../address/router.ts";
import { Store } from "../browser/store.ts";
import { ProfileWorker, type TaskResult } from "../local-profile/profile-worker.ts";

/** A file is still being read if it has neither content nor a problem. */
export interface OpenFile {
  readonly id: number;
  readonly file: File;
  readonly worker: ProfileWorker;
  readonly content?: TaskResult<"open">;
  readonly problem?: string;
}

/** The file stays open while the user visits other views. */
export const currentFile = new Store<OpenFile | undefined>(undefined);

/**
 * Replaces the current file, and switches to the File view, which analyzes a local profile in the
 * browser.
 */
export async function openFile(file: File, format?: FileFormat): Promise<void> {
  const previous = currentFile.value;
  const opening = { id: (previous?.id ?? 0) + 1, file, worker: new ProfileWorker() };
  previous?.worker.stop();
  currentFile.set(opening);
  // Reset the URL parameters, unless this is the first file opened in the File view. In that case
  // the page may have been reloaded, and the parameters restore the screen for the same file.
  if (previous || currentAddress.value.view !== "file") navigate(linkTo("file"));
  const outcome = await opening.worker.run("open", file, { format }).then(
    (content) => ({ content }),
    (error: unknown) => ({ problem: (error as Error).message }),
  );
  if (currentFile.value === opening) currentFile.set({ ...opening, ...outcome });
}
