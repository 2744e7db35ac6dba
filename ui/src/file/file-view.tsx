import type { VNode } from "preact";

import { setParams, useAddress } from "../address/router.ts";
import { useStore } from "../browser/store.ts";
import { TypePicker } from "../controls/type-picker.tsx";
import { ExportMenu, StackExports } from "../export/export-menu.tsx";
import { ALL_ROWS, functionTable } from "../export/tables.ts";
import { formatBytes } from "../format/numbers.ts";
import { formatterFor, sortTypeIds } from "../format/profile-types.ts";
import type { TaskResult } from "../local-profile/profile-worker.ts";
import { useOwnCodePrefixes } from "../own-code/own-code-prefixes.ts";
import { ProfilePanel } from "../profile/profile-panel.tsx";
import type { SourceOptions } from "../profile/source.ts";
import { DropZone, FileButton } from "./drop-zone.tsx";
import { currentFile, type OpenFile } from "./open-file.ts";
import "./file.css";

interface FileProfileProps extends OpenFile {
  readonly content: TaskResult<"open">;
  readonly prefixes: readonly string[] | undefined;
}

export function FileView(): VNode {
  const opened = useStore(currentFile);
  const prefixes = useOwnCodePrefixes();
  return opened?.content ? (
    <FileProfile {...opened} content={opened.content} prefixes={prefixes} />
  ) : (
    <DropZone opened={opened} />
  );
}

function FileProfile({ id, file, worker, content, prefixes }: FileProfileProps): VNode {
  const { sampleTypes, format, warnings } = content;
  const typeIds = sampleTypes.map(({ kind, type, unit }) => `${kind || type}:${type}:${unit}`);
  const sample = useAddress().get("sample");
  // By convention, a pprof file lists its main type last.
  const usual = format === "pprof" ? typeIds.length - 1 : typeIds.indexOf(sortTypeIds(typeIds)[0]!);
  const index = sample && typeIds[Number(sample)] ? Number(sample) : usual;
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
