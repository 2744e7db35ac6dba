export { LabelSetTable, largestSeries } from "./label-set-table.ts";
export { decodeLabelSets, encodeLabelSets, readLabel, writeLabels } from "./label-set-wire.ts";
