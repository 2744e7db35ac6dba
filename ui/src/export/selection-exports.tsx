import { CPU_TYPE_ID } from "@hearth/reports/text/profile-types";
import type { VNode } from "preact";

import { wantsExact } from "../address/router.ts";
import { chosenTenant, serverUrl } from "../api/http.ts";
import { MenuItem } from "../controls/menu.tsx";
import { withReloadHint } from "../controls/on-demand.tsx";
import { copyText } from "../controls/toast.tsx";
import { filtersOf, findId, idNoun, PROFILE_ID, SPAN_LABELS, withoutIds } from "../selection/sample-ids.ts";
import type { Selection } from "../selection/selection.ts";
import { curlCommand, hearthCommand, profilecliCommand } from "./commands.ts";
import { download, StackExports, type Named } from "./export-menu.tsx";
import type { SelectionFormat } from "./fetch-profile.ts";

/** Menu items that export stored profiles. */
export function SelectionExports({ name, selection }: Named & { readonly selection: Selection }): VNode {
  const write = async (format: SelectionFormat, signal: AbortSignal): Promise<Blob> =>
    (await withReloadHint(import("./fetch-profile.ts"))).fetchProfile(selection, format, signal);
  // `isExact` says that the user has asked for exact results instead of estimates.
  const target = { url: serverUrl(), tenant: chosenTenant.value, isExact: wantsExact() };
  const filters = filtersOf(selection);
  const span = findId(filters, SPAN_LABELS);
  const isOneProfile = findId(filters, [PROFILE_ID]) !== undefined;
  const ignored = [selection.filter && "functions", span && `the ${idNoun(span)}`].filter(Boolean);
  return (
    <>
      {ignored.length > 0 && (
        <p class="menu-note quiet">These ignore the filters on {ignored.join(" and ")}:</p>
      )}
      <StackExports name={name} write={write} />
      {download("Call graph as DOT", `${name}.dot`, (signal) => write("dot", signal))}
      {selection.typeId === CPU_TYPE_ID &&
        !isOneProfile &&
        download("Go PGO", "default.pgo", (signal) => write("pgo", signal))}
      <MenuItem onSelect={() => copyText(curlCommand(selection, target))}>Copy as curl</MenuItem>
      {!isOneProfile && (
        <>
          <MenuItem onSelect={() => copyText(hearthCommand(withoutIds(selection), target))}>
            Copy as hearth
          </MenuItem>
          <MenuItem onSelect={() => copyText(profilecliCommand(withoutIds(selection), target))}>
            Copy as profilecli
          </MenuItem>
        </>
      )}
    </>
  );
}
