/*
 * Shows source code from a folder that the user picks. The page keeps only the browser's handles of
 * its source files, and reads a file when it is shown. No name or content goes into a request. We
 * use a file input, because `showDirectoryPicker` needs both Chromium and HTTPS.
 */
import { MAX_SOURCE_BYTES } from "@hearth/reports/text/source-listing";
import {
  findInCheckout,
  isSourceFile,
  segmentsOf,
  type ProfiledFile,
} from "@hearth/reports/text/source-paths";
import type { VNode } from "preact";
import { useRef } from "preact/hooks";

import { after } from "../browser/clock.ts";
import { Store, useStore } from "../browser/store.ts";
import type { SourceFile } from "./github.tsx";

interface SourceFolder {
  /** Changes whenever a folder is picked, so that no cached file of an earlier folder is shown. */
  readonly id: number;
  readonly name: string;
  readonly filesByName: Promise<ReadonlyMap<string, readonly File[]>>;
}

/** A folder can have a million files, so indexing yields after this many. */
const FILES_PER_TASK = 5000;

export const sourceFolder = new Store<SourceFolder | undefined>(undefined);
let pickCount = 0;

export function FolderButton(): VNode {
  const folder = useStore(sourceFolder);
  const input = useRef<HTMLInputElement>(null);
  const onChange = (): void => {
    const files = input.current?.files;
    const name = files?.[0]?.webkitRelativePath.split("/")[0];
    if (files && name) sourceFolder.set({ id: ++pickCount, name, filesByName: indexFiles(files) });
  };
  return (
    <>
      <button
        class="button"
        title="Shows the source beside the numbers. Your browser may call that an upload, but the files stay on your machine."
        onClick={() => (folder ? sourceFolder.set(undefined) : input.current?.click())}
      >
        <span class="cut">{folder ? `Close folder ${folder.name}` : "Open source folder"}</span>
      </button>
      {!folder && <input ref={input} type="file" hidden {...{ webkitdirectory: true }} onChange={onChange} />}
    </>
  );
}

/** @throws {Error} with the reason, unless exactly one file fits and can be read. */
export async function readFromFolder(folder: SourceFolder, wanted: ProfiledFile): Promise<SourceFile> {
  const byName = await folder.filesByName;
  const names = [segmentsOf(wanted.localPath).at(-1) ?? "", "go.mod"];
  const files = new Map(
    names
      .flatMap((name) => byName.get(name) ?? [])
      .map((file) => [file.webkitRelativePath.slice(folder.name.length + 1), file]),
  );
  const [path = "", otherMatch] = await findInCheckout(wanted, [...files.keys()], (each) =>
    files.get(each)!.slice(0, MAX_SOURCE_BYTES).text(),
  );
  const file = files.get(path);
  if (!file) throw new Error(`the folder ${folder.name} has no such source file`);
  if (otherMatch) throw new Error(`it may be ${path} or ${otherMatch}; open the service’s own folder`);
  if (file.size > MAX_SOURCE_BYTES) throw new Error(`${path} is too large`);
  const text = await file.text().catch((cause: unknown) => {
    // Browsers reject a read if the file has changed since it was picked.
    throw new Error(`${path} has changed or is unreadable; open the folder again`, { cause });
  });
  return { text, path: file.webkitRelativePath };
}

async function indexFiles(files: FileList): Promise<Map<string, File[]>> {
  const byName = new Map<string, File[]>();
  for (let index = 0; index < files.length; index++) {
    const file = files[index]!;
    if (isSourceFile(file.name) || file.name === "go.mod") {
      if (!byName.has(file.name)) byName.set(file.name, []);
      byName.get(file.name)!.push(file);
    }
    if (index % FILES_PER_TASK === 0) await new Promise<void>((resolve) => void after(0, resolve));
  }
  return byName;
}
