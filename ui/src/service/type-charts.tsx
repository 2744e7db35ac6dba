import { NO_PROFILES } from "@hearth/analysis";
import { profileType, typeParam } from "@hearth/reports/text/profile-types";
import type { VNode } from "preact";

import { linkWith } from "../address/router.ts";
import { Sparkline } from "../chart/sparkline.tsx";
import type { ServiceProps } from "./use-service.ts";

/** Draws a small chart of each profile type. The points arrive with the page's label totals. */
export function TypeCharts({ service: { rangeTotals, selection } }: ServiceProps): VNode | null {
  const { typeIds = [], profileTypes = [] } = rangeTotals.data ?? {};
  if (typeIds.length < 2) return null;
  return (
    <nav class="type-charts" aria-label="Profile types">
      {typeIds.map((id) => {
        const { name, formatLevel, formatShortLevel, levelUnit } = profileType(id);
        const { level, points } = profileTypes.find(({ profileTypeId }) => profileTypeId === id)!;
        return (
          <a
            key={id}
            href={linkWith({ type: typeParam(id), focus: "", fn: "" })}
            title={`${name}: ${formatLevel(level)} on average`}
            aria-current={id === selection.typeId}
          >
            <span class="cut">{name}</span>
            <Sparkline values={points.map((point) => (point === NO_PROFILES ? NaN : point))} />
            <small>{`${formatShortLevel(level)}\n${levelUnit}`.trim()}</small>
          </a>
        );
      })}
    </nav>
  );
}
