import { describeScope, type ExportScope } from "@hearth/reports/text/export-captions";
import { profileType } from "@hearth/reports/text/profile-types";
import type { FunctionChange } from "@hearth/reports/text/ranking-changes";
import type { Ranking } from "@hearth/reports/text/rankings";
import type { VNode } from "preact";

import { csvItem } from "../export/file-items.tsx";

interface RankingExportProps {
  readonly scope: ExportScope;
  /** Says what a function's amount includes, and names its column. */
  readonly measure: string;
  readonly load: (signal: AbortSignal) => Promise<Ranking>;
  readonly changesOf: (ranking: Ranking, signal: AbortSignal) => Promise<ReadonlyMap<string, FunctionChange>>;
}

/** The menu item that saves the functions of all services. */
export function RankingExport({ scope, measure, load, changesOf }: RankingExportProps): VNode {
  const type = profileType(scope.typeId);
  const isLibrary = measure === "library";
  const caption = `${describeScope(scope)}, mean of all instances together`;
  return csvItem(isLibrary ? "libraries" : "functions", "functions", async (signal) => {
    const ranking = await load(signal);
    const changes = await changesOf(ranking, signal);
    const { functions = [], currency, totalMonthlyCost } = ranking;
    const unit = ranking.unit || (type.isGauge ? type.unit : `${type.unit} per second`);
    const [rowTitle, amountTitle] = isLibrary ? ["library", "total"] : ["function", measure];
    return [
      [
        rowTitle,
        "owner",
        amountTitle,
        "unit",
        "monthly_cost",
        "currency",
        "services",
        "scope",
        `previous_${amountTitle}`,
        "change",
      ],
      ...functions.map(({ name = "", owner, amount = 0, monthlyCost = 0, serviceCount }) => [
        name,
        owner,
        amount,
        unit,
        ...(totalMonthlyCost === undefined ? ["", ""] : [monthlyCost, currency]),
        serviceCount,
        caption,
        changes.get(name)?.previousAmount,
        changes.get(name)?.change,
      ]),
    ];
  });
}
