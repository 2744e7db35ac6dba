import { isEquivalentType } from "@hearth/reports/text/profile-types";
import type { VNode } from "preact";

import { ExportMenu } from "../export/export-menu.tsx";
import { SelectionExports } from "../export/on-demand-exports.ts";
import { serviceTable } from "../export/tables.ts";
import type { LoadedOverview } from "./fetch-overview.ts";
import type { ServiceRow } from "./overview.ts";

interface ServicesExportProps {
  readonly overview: LoadedOverview;
  /** The rows on screen, in their order. */
  readonly rows: readonly ServiceRow[];
}

/**
 * The table combines equivalent profile types, such as the CPU time of Go and of Node.js. A query
 * for profiles has only one type, so each type gets its own exports.
 */
export function ServicesExport({ overview, rows }: ServicesExportProps): VNode {
  const { type, range } = overview;
  const groups = [...Map.groupBy(overview.rows, ({ typeId }) => typeId)];
  const exportsOf = (typeId: string, name: string): VNode => (
    <SelectionExports name={name} selection={{ typeId, selector: "{}", ...range }} />
  );
  const measured = rows.filter(({ typeId }) => isEquivalentType(typeId, type.id));
  return (
    <ExportMenu name="services" loadTable={() => serviceTable(measured, type)}>
      {groups.length > 1 ? (
        <div class="export-columns">
          <p class="menu-note quiet">Each profile type is exported separately:</p>
          {groups.map(([typeId, [first, ...others]]) => {
            const title = first!.serviceName + (others.length > 0 ? ` and ${others.length} more` : "");
            return (
              <div key={typeId} role="group" aria-label={title}>
                <b class="cut" aria-hidden="true" title={typeId}>
                  {title}
                </b>
                {exportsOf(typeId, title.replaceAll(" ", "-"))}
              </div>
            );
          })}
        </div>
      ) : (
        exportsOf(groups[0]?.[0] ?? type.id, "all-services")
      )}
    </ExportMenu>
  );
}
