import { SURVEYED_QUANTA } from "@hearth/block";
import type { Accumulator } from "../leaf/sum/accumulator.ts";
import type { Survey } from "../leaf/leaf-request.ts";

/** Prices the ways to read the selected samples. See `SurveyReport` in `query.proto`. */
export function surveyAccumulator(): Accumulator {
  const costsMs = SURVEYED_QUANTA.map(() => 0);
  const survey: Survey = {
    firstMs: Infinity,
    lastMs: -Infinity,
    services: [],
    exactCostMs: 0,
    costsMs,
    finestQuantum: 0,
  };
  return {
    needs: { rows: true },
    add({ service, copies }) {
      if (!copies) return 0;
      survey.firstMs = Math.min(survey.firstMs, copies.firstMs);
      survey.lastMs = Math.max(survey.lastMs, copies.lastMs);
      if (survey.services.length < 2 && service !== survey.services[0]) survey.services.push(service);
      survey.exactCostMs += copies.exactCostMs;
      survey.finestQuantum = Math.max(survey.finestQuantum, copies.finestQuantum);
      for (let i = 0; i < costsMs.length; i++) costsMs[i]! += copies.choose(SURVEYED_QUANTA[i]!).costMs;
      return 0;
    },
    report: () => ({ type: "survey", survey }),
  };
}
