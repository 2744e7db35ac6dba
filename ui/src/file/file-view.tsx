import { FILE_FORMATS, FORMATS, listDetectedFormats, type FileFormat } from "@hearth/formats/table";
import { typesOfFile } from "@hearth/reports/text/file-types";
import { capitalize } from "@hearth/reports/text/names";
import { formatBytes } from "@hearth/reports/text/numbers";
import { profileType } from "@hearth/reports/text/profile-types";
import type { VNode } from "preact";
import { useEffect, useRef } from "preact/hooks";

import { setParams, useAddress } from "../address/router.ts";
import { useStore } from "../browser/store.ts";
import { Icon } from "../controls/icon.tsx";
import { MenuButton, MenuItem } from "../controls/menu.tsx";
import { onDemand } from "../controls/on-demand.tsx";
import { TypePicker } from "../controls/type-picker.tsx";
import { ProfileExportMenu } from "../export/export-menu.tsx";
import type { TaskResult } from "../local-profile/profile-worker.ts";
import { useOwnCodePrefixes } from "../own-code/own-code-prefixes.ts";
import { ProfilePanel } from "../profile/profile-panel.tsx";
import type { LocalFile, SourceOptions } from "../profile/source.ts";
import { isDraggingFile } from "./dropped-files.ts";
import { currentFile, openFile, type OpenFile } from "./open-file.ts";

import "./file.css";

const FileLines = onDemand(async () => (await import("../lines/lines.tsx")).FileLines);

const INVITATION = `${listDetectedFormats()}, gzipped or not. The file stays in this browser.`;

/** The formats that cannot always be recognized by their content. */
const UNDETECTABLE = FILE_FORMATS.filter((format) => FORMATS[format].isDetected !== "always");

interface FileProfileProps extends OpenFile {
  readonly content: TaskResult<"open">;
  readonly prefixes: readonly string[] | undefined;
}

export function FileView(): VNode {
  const opened = useStore(currentFile);
  const prefixes = useOwnCodePrefixes();
  useEffect(() => void openServedFile(), []);
  return opened?.content ? (
    <FileProfile {...opened} content={opened.content} prefixes={prefixes} />
  ) : (
    <DropZone opened={opened} />
  );
}

/**
 * Loads the file that the CLI command `hearth open` serves at the relative URL `content`. The
 * command puts its name and format into data attributes of the body.
 */
async function openServedFile(): Promise<void> {
  const { file: name, format } = document.body.dataset;
  if (!name || currentFile.value) return;
  const content = await (await fetch("content")).blob();
  await openFile(new File([content], name), (format || undefined) as FileFormat | undefined);
}

function FileProfile({ id, file, worker, content, prefixes }: FileProfileProps): VNode {
  const { sampleTypes, format, warnings } = content;
  const { typeIds, defaultIndex } = typesOfFile(format, sampleTypes);
  const sample = useAddress().get("sample");
  const index = sample && typeIds[Number(sample)] ? Number(sample) : defaultIndex;
  const { type } = sampleTypes[index]!;
  const load = (options: SourceOptions): Promise<TaskResult<"analyze">> =>
    worker.run("analyze", index, { ...options, prefixes });
  const local: LocalFile = {
    name: file.name,
    typeId: typeIds[index]!,
    write: (output, caption) => worker.run("write", index, output, caption),
  };
  const name = `${file.name.split(".")[0]}-${type}`;
  return (
    <>
      <div class="context">
        <h1 class="cut">{file.name}</h1>
        <span class="quiet hide-phone">
          {format} · {formatBytes(file.size)}
        </span>
        <TypePicker
          isFile
          value={typeIds[index]!}
          typeIds={typeIds}
          onChange={(typeId) => setParams({ sample: String(typeIds.indexOf(typeId)), focus: "", fn: "" })}
        />
        <span class="grow hide-phone" />
        <FileButton class="button" label="Open another file" />
        <ProfileExportMenu name={name} />
      </div>
      {warnings.map((warning) => (
        <p key={warning} class="file-warning">
          {warning}
        </p>
      ))}
      <ProfilePanel
        source={{ key: ["file", id, index, prefixes], file: local, load }}
        format={profileType(local.typeId).formatTotal}
        lines={
          <FileLines
            fileKey={[id, index]}
            typeId={local.typeId}
            load={(functionName) => worker.run("lines", index, functionName)}
          />
        }
      />
    </>
  );
}

/** Asks for a file, and shows the state of a file that is being read or is unreadable. */
function DropZone({ opened }: { readonly opened: OpenFile | undefined }): VNode {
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

function FileButton({ class: className, label }: { readonly class: string; readonly label: string }): VNode {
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
