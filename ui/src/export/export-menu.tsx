import type { StackFormat } from "@hearth/formats/output/stacks";
import { describeEstimate } from "@hearth/reports/text/estimates";
import type { ComponentChildren, VNode } from "preact";

import { callsBySignal, type Call } from "../api/http.ts";
import { after } from "../browser/clock.ts";
import { Icon } from "../controls/icon.tsx";
import { MenuButton, MenuItem } from "../controls/menu.tsx";
import { withReloadHint } from "../controls/on-demand.tsx";
import { showToast } from "../controls/toast.tsx";
import { toCsv, type Table } from "./csv.ts";

export interface Named {
  /** The name of the exported files, without an extension. */
  readonly name: string;
}

const URL_LIFETIME_MS = 60_000;

export interface ExportMenuProps extends Named {
  readonly loadTable: (signal: AbortSignal) => Promise<Table> | Table;
  /** The caption of an exported flame graph. Without it, the menu offers no images. */
  readonly graphTitle?: string;
  /** The items that export the profile itself. */
  readonly children: ComponentChildren;
}

export function ExportMenu({ name, loadTable, graphTitle, children }: ExportMenuProps): VNode {
  const draw = async (format: "png" | "svg", title: string): Promise<Blob> =>
    (await withReloadHint(import("../flame/image.ts"))).flameGraphImage(format, title);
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
        async (signal) => new Blob([toCsv(await loadTable(signal))]),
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
}: Named & { readonly write: (format: StackFormat, signal: AbortSignal) => Promise<Blob> }): VNode {
  return (
    <>
      {download("pprof", `${name}.pb.gz`, (signal) => write("pprof", signal))}
      {download("Collapsed stacks", `${name}.folded`, (signal) => write("collapsed", signal))}
      {download("speedscope", `${name}.speedscope.json`, (signal) => write("speedscope", signal))}
    </>
  );
}

export function download(
  label: string,
  fileName: string,
  create: (signal: AbortSignal) => Promise<Blob>,
): VNode {
  return <MenuItem onSelect={() => void saveFile(fileName, create)}>{label}</MenuItem>;
}

/** Offers a file for download, and reports progress. If `name` ends in `.gz`, gzips the content. */
async function saveFile(name: string, create: (signal: AbortSignal) => Promise<Blob>): Promise<void> {
  showToast(`Preparing ${name}…`);
  try {
    const { signal } = new AbortController();
    const calls: Call[] = [];
    callsBySignal.set(signal, calls);
    const content = await create(signal);
    const file = name.endsWith(".gz")
      ? await new Response(content.stream().pipeThrough(new CompressionStream("gzip"))).blob()
      : content;
    const href = URL.createObjectURL(new Blob([file], { type: "application/octet-stream" }));
    Object.assign(document.createElement("a"), { href, download: name }).click();
    after(URL_LIFETIME_MS, () => URL.revokeObjectURL(href));
    const estimate = calls[0]?.estimate;
    showToast(`Exported ${name}${estimate ? `. ${describeEstimate(estimate)}` : ""}`);
  } catch (error) {
    showToast(`The export failed: ${(error as Error).message}`);
  }
}
