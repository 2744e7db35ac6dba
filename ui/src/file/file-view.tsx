import type { FileFormat } from "@hearth/formats/table";
import { typesOfFile } from "@hearth/reports/text/file-types";
import { formatBytes } from "@hearth/reports/text/numbers";
import { formatterFor } from "@hearth/reports/text/profile-types";
import type { VNode } from "preact";
import { useEffect } from "preact/hooks";

import { setParams, useAddress } from "../address/router.ts";
import { useStore } from "../browser/store.ts";
import { TypePicker } from "../controls/type-picker.tsx";
import { ExportMenu, StackExports } from "../export/export-menu.tsx";
import { ALL_ROWS, functionTable } from "../export/tables.ts";
import type { TaskResult } from "../local-profile/profile-worker.ts";
import { useOwnCodePrefixes } from "../own-code/own-code-prefixes.ts";
import { ProfilePanel } from "../profile/profile-panel.tsx";
import type { SourceOptions } from "../profile/source.ts";
import { DropZone, FileButton } from "./drop-zone.tsx";
import { currentFile, openFile, type OpenFile } from "./open-file.ts";
import "./file.css";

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

/** The command `open` serves a file beside the page, and names it in the page. */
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
  const { type, unit } = sampleTypes[index]!;
  const load = (options: SourceOptions): Promise<TaskResult<"analyze">> =>
    worker.run("analyze", index, { ...options, prefixes });
  const name = `${file.name.split(".")[0]}-${type}`;
  return (
    <>
      <div class="context">
        <h1 class="cut">{file.name}</h1>
        <span class="quiet hide-phone">
          {format} · {formatBytes(file.size)}
        </span>
        <TypePicker
          value={typeIds[index]!}
          typeIds={typeIds}
          onChange={(typeId) => setParams({ sample: String(typeIds.indexOf(typeId)), focus: "", fn: "" })}
        />
        <span class="grow hide-phone" />
        <FileButton class="button" label="Open another file" />
        <ExportMenu
          name={name}
          graphTitle={`${file.name} · ${type}`}
          loadTable={async () => functionTable(await load(ALL_ROWS), unit)}
        >
          <StackExports name={name} write={(output) => worker.run("write", index, output)} />
        </ExportMenu>
      </div>
      {warnings.map((warning) => (
        <p key={warning} class="file-warning">
          {warning}
        </p>
      ))}
      <ProfilePanel source={{ key: ["file", id, index, prefixes], load }} format={formatterFor(unit)} />
    </>
  );
}
