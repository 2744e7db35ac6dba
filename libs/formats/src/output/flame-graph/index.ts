export { drawDiff, drawFlameGraph, type EncodedTrees, encodeMergedTree, sumTrees } from "./flame-graphs.ts";
export {
  doubleFlamebearer,
  type Flamebearer,
  singleFlamebearer,
  type Timeline,
  type Timelines,
} from "./flamebearer.ts";
