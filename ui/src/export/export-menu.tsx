import type { StackFormat } from "@hearth/render/stacks";
import type { ComponentChildren, VNode } from "preact";

import { chosenTenant, serverUrl } from "../api/http.ts";
import { Icon } from "../controls/icon.tsx";
import { MenuButton, MenuItem } from "../controls/menu.tsx";
import { orReload } from "../controls/on-demand.tsx";
import { copyText } from "../controls/toast.tsx";
import { CPU_TYPE_ID } from "../format/profile-types.ts";
import { filtersOf, findId, idNoun, PROFILE_ID, SPAN_LABELS, withoutIds } from "../selection/sample-ids.ts";
import type { Selection } from "../selection/selection.ts";
import { curlCommand, profilecliCommand } from "./commands.ts";
import { toCsv, type Table } from "./csv.ts";
import type { SelectionFormat } from "./fetch-profile.ts";
import { saveFile } from "./save-file.ts";

interface Named {
  /** The name of the exported files, without an extension. */
  readonly name: string;
}

export interface ExportMenuProps extends Named {
  readonly loadTable: () => Promise<Table> | Table;
  /** The caption of an exported flame graph. Without it, the menu offers no images. */
  readonly graphTitle?: string;
  /** The items that export the profile itself. */
  readonly children: ComponentChildren;
}

export function ExportMenu({ name, loadTable, graphTitle, children }: ExportMenuProps): VNode {
  const draw = async (format: "png" | "svg", title: string): Promise<Blob> =>
    (await orReload(import("../flame/image.ts"))).flameGraphImage(format, title);
  return (
    <MenuButton
      label="Export"
      button={
        <>
          <Icon name="save" />
          <span class="hide-phone">Export</span>
        </>
      }
    >
      {download(
        `All ${graphTitle ? "functions" : "services"} as CSV`,
        `${name}.csv`,
        async () => new Blob([toCsv(await loadTable())]),
      )}
      {graphTitle && download("Flame graph as PNG", `${name}.png`, () => draw("png", graphTitle))}
      {graphTitle && download("Flame graph as SVG", `${name}.svg`, () => draw("svg", graphTitle))}
      <hr />
      {children}
    </MenuButton>
  );
}

/** Menu items for the export formats that both stored profiles and local files support. */
export function StackExports({
  name,
  write,
}: Named & { readonly write: (format: StackFormat) => Promise<Blob> }): VNode {
  return (
    <>
      {download("pprof", `${name}.pb.gz`, () => write("pprof"))}
      {download("Collapsed stacks", `${name}.folded`, () => write("collapsed"))}
      {download("speedscope", `${name}.speedscope.json`, () => write("speedscope"))}
    </>
  );
}

export function SelectionExports({ name, selection }: Named & { readonly selection: Selection }): VNode {
  const write = async (format: SelectionFormat): Promise<Blob> =>
    (await orReload(import("./fetch-profile.ts"))).fetchProfile(selection, format);
  const target = { url: serverUrl(), tenant: chosenTenant.value };
  const filters = filtersOf(selection);
  const span = findId(filters, SPAN_LABELS);
  const ignored = [selection.filter && "functions", span && `the ${idNoun(span)}`].filter(Boolean);
  return (
    <>
      {ignored.length > 0 && (
        <p class="menu-note quiet">These ignore the filters on {ignored.join(" and ")}:</p>
      )}
      <StackExports name={name} write={write} />
      {download("Call graph as DOT", `${name}.dot`, () => write("dot"))}
      {selection.typeId === CPU_TYPE_ID && download("Go PGO", "default.pgo", () => write("pgo"))}
      <MenuItem onSelect={() => copyText(curlCommand(selection, target))}>Copy as curl</MenuItem>
      {!findId(filters, [PROFILE_ID]) && (
        <MenuItem onSelect={() => copyText(profilecliCommand(withoutIds(selection), target))}>
          Copy as profilecli
        </MenuItem>
      )}
    </>
  );
}

function download(label: string, fileName: string, create: () => Promise<Blob>): VNode {
  return <MenuItem onSelect={() => void saveFile(fileName, create)}>{label}</MenuItem>;
}
