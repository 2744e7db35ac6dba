import { FILE_FORMATS, FORMATS, listDetectedFormats } from "@hearth/formats/table";
import { capitalize } from "@hearth/reports/text/names";
import type { VNode } from "preact";
import { useRef } from "preact/hooks";

import { useStore } from "../browser/store.ts";
import { Icon } from "../controls/icon.tsx";
import { MenuButton, MenuItem } from "../controls/menu.tsx";
import { isDraggingFile } from "./dropped-files.ts";
import { openFile, type OpenFile } from "./open-file.ts";

const INVITATION = `${listDetectedFormats()}, gzipped or not. The file stays in this browser.`;

/** The formats that cannot always be recognized by their content. */
const UNDETECTABLE = FILE_FORMATS.filter((format) => FORMATS[format].isDetected !== "always");

/** Asks for a file, and shows the state of a file that is being read or is unreadable. */
export function DropZone({ opened }: { readonly opened: OpenFile | undefined }): VNode {
  const hasFailed = opened?.problem !== undefined;
  const status =
    opened && (hasFailed ? `${opened.file.name} could not be read` : `Reading ${opened.file.name}…`);
  return (
    <div class={useStore(isDraggingFile) ? "drop-zone over" : "drop-zone"} aria-busy={opened && !hasFailed}>
      <Icon name="file" />
      <div role="status">
        <h1>{status ?? "Drop a profile here"}</h1>
        <p>{opened?.problem ?? INVITATION}</p>
      </div>
      <div class="drop-actions">
        <FileButton class="button main" label="Choose a file" />
        {hasFailed && (
          <MenuButton label="Read as another format" hasChevron button="Read as">
            {UNDETECTABLE.map((format) => (
              <MenuItem key={format} onSelect={() => void openFile(opened.file, format)}>
                {capitalize(FORMATS[format].title)}
              </MenuItem>
            ))}
          </MenuButton>
        )}
      </div>
    </div>
  );
}

export function FileButton({
  class: className,
  label,
}: {
  readonly class: string;
  readonly label: string;
}): VNode {
  const input = useRef<HTMLInputElement>(null);
  return (
    <>
      <button class={className} onClick={() => input.current?.click()}>
        {label}
      </button>
      <input ref={input} type="file" hidden onChange={(event) => openChosen(event.currentTarget)} />
    </>
  );
}

function openChosen(input: HTMLInputElement): void {
  const file = input.files?.[0];
  if (file) void openFile(file);
  // Reset the input, so that choosing the same file again still fires a `change` event.
  input.value = "";
}
