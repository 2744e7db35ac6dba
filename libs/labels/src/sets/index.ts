export { LabelSetTable } from "./label-set-table.ts";
export { largestSeries } from "./largest-series.ts";
export { decodeLabelSets, encodeLabelSets, readLabel, writeLabels } from "./label-set-wire.ts";
