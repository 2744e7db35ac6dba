import { create } from "@bufbuild/protobuf";
import { SURVEYED_QUANTA } from "@hearth/block";
import { SurveyReportSchema } from "@hearth/proto/hearth/query/v1";
import type { Accumulator } from "../leaf/sum/accumulator.ts";

/** Prices the ways to read the selected samples. See `SurveyReport` in `query.proto`. */
export function surveyAccumulator(): Accumulator {
  const survey = create(SurveyReportSchema, { firstMs: Infinity, lastMs: -Infinity });
  const costsMs = (survey.costsMs = SURVEYED_QUANTA.map(() => 0));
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
    report: () => ({ case: "survey", value: survey }),
  };
}
