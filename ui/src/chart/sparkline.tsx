import type { VNode } from "preact";

import { areaPath, linePath, maxOf } from "./paths.ts";
import "./sparkline.css";

export interface SparklineProps {
  /** Evenly spaced values. NaN leaves a gap. */
  readonly values: readonly number[];
  /** The values of the previous period, which are drawn in gray. */
  readonly previous?: readonly number[];
  /** The least value that the scale must reach. Charts that are compared share it. */
  readonly max?: number;
  readonly color?: string | undefined;
}

export function Sparkline({ values, previous = [], max = 0, color }: SparklineProps): VNode {
  const top = maxOf([...values, ...previous, max]) * 1.1 || 1;
  return (
    <svg
      class="spark"
      style={{ stroke: color }}
      viewBox={`0 0 ${values.length} 103`}
      preserveAspectRatio="none"
      aria-hidden="true"
    >
      <path class="spark-area" d={areaPath(values, top)} />
      <path class="spark-previous" d={linePath(previous, top)} />
      <path d={linePath(values, top)} />
    </svg>
  );
}
