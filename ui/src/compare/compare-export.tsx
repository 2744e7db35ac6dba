import type { Comparison } from "@hearth/findings";
import { profileType } from "@hearth/reports/text/profile-types";
import type { VNode } from "preact";

import type { Table } from "../export/csv.ts";
import { ExportMenu } from "../export/export-menu.tsx";
import { SelectionExports } from "../export/on-demand-exports.ts";
import { ALL_ROWS } from "../export/tables.ts";
import { comparisonSource } from "../profile/server-source.ts";
import { describeSelection } from "../selection/selection.ts";
import type { Sides } from "./use-sides.ts";

export function CompareExport({
  service,
  sides: { a, b },
}: {
  readonly service: string;
  readonly sides: Sides;
}): VNode {
  const { load } = comparisonSource(a.selection, b.selection);
  const { unit } = profileType(a.selection.typeId);
  return (
    <ExportMenu
      name={`${service}-comparison`}
      graphTitle={`A: ${describeSelection(a.selection)}\nB: ${describeSelection(b.selection)}`}
      loadTable={async (signal) => comparisonTable(await load(ALL_ROWS, signal), unit)}
    >
      <div class="export-columns">
        {[a, b].map(({ key, name, selection }) => (
          <div key={key} role="group" aria-label={`Side ${name}`}>
            <b aria-hidden="true">Side {name}</b>
            <SelectionExports name={`${service}-${key}`} selection={selection} />
          </div>
        ))}
      </div>
    </ExportMenu>
  );
}

function comparisonTable({ functions }: Comparison, unit: string): Table {
  return [
    [
      "function",
      "owner",
      "self_a",
      "self_b",
      "total_a",
      "total_b",
      "unit",
      "same_work_change",
      "same_work_change_low",
      "same_work_change_high",
      "is_significant",
    ],
    ...functions.map((row) => [
      row.name,
      row.owner,
      row.selfA,
      row.selfB,
      row.totalA,
      row.totalB,
      unit,
      row.sameWorkChange,
      row.sameWorkChangeLow,
      row.sameWorkChangeHigh,
      String(row.isSignificant),
    ]),
  ];
}
