import type { ProfileType } from "@hearth/labels";
import type { FlameGraph, FlameGraphDiff } from "@hearth/proto/querier/v1";

/**
 * The response body of `/pyroscope/render` and `/pyroscope/render-diff`. Unlike in protobuf JSON,
 * 64-bit values are written as plain numbers rather than strings.
 */
export interface Flamebearer {
  readonly version: 1;
  readonly flamebearer: {
    readonly names: readonly string[];
    readonly levels: readonly (readonly number[])[];
    /** The total value of the graph. This format calls the unit of all values a "tick". */
    readonly numTicks: number;
    readonly maxSelf: number;
  };
  readonly metadata: {
    readonly format: "single" | "double";
    readonly spyName: "";
    readonly sampleRate: number;
    readonly units: string;
    /** The name of the sample type, such as `cpu`. */
    readonly name: string;
  };
  readonly timeline: Timeline | null;
  readonly groups: Readonly<Record<string, Timeline>> | null;
  readonly heatmap: null;
  readonly leftTicks?: number;
  readonly rightTicks?: number;
}

/** A series of evenly spaced values, in the format that `/pyroscope/render` returns. */
export interface Timeline {
  /** The time of the first value, in Unix seconds. */
  readonly startTime: number;
  readonly samples: readonly number[];
  /** The interval between consecutive values, in seconds. */
  readonly durationDelta: number;
  readonly watermarks: null;
}

export interface Timelines {
  readonly timeline: Timeline | null;
  /** One timeline per value of the first group-by label, or null without grouping. */
  readonly groups: Readonly<Record<string, Timeline>> | null;
}

/** Builds the response for `/pyroscope/render`. */
export function singleFlamebearer(type: ProfileType, graph: FlameGraph, timelines: Timelines): Flamebearer {
  return { ...common(type, "single", graph), ...timelines, heatmap: null };
}

/** Returns the response of `/pyroscope/render-diff`, which has no timelines. */
export function doubleFlamebearer(type: ProfileType, graph: FlameGraphDiff): Flamebearer {
  return {
    ...common(type, "double", graph),
    timeline: null,
    groups: null,
    heatmap: null,
    ...(graph.leftTicks === 0n ? {} : { leftTicks: Number(graph.leftTicks) }),
    ...(graph.rightTicks === 0n ? {} : { rightTicks: Number(graph.rightTicks) }),
  };
}

function common(
  type: ProfileType,
  format: "single" | "double",
  { names, levels, total, maxSelf }: Pick<FlameGraph, "names" | "levels" | "total" | "maxSelf">,
): Pick<Flamebearer, "version" | "flamebearer" | "metadata"> {
  return {
    version: 1,
    flamebearer: {
      names,
      levels: levels.map(({ values }) => values.map(Number)),
      numTicks: Number(total),
      maxSelf: Number(maxSelf),
    },
    metadata: { format, spyName: "", name: type.sampleType, ...unitOf(type) },
  };
}

const OBJECTS: ReadonlySet<string> = new Set(["inuse_objects", "alloc_objects", "goroutine", "samples"]);

function unitOf({ sampleType, sampleUnit }: ProfileType): { units: string; sampleRate: number } {
  // The format states time as samples at a rate, so each nanosecond is one sample at 1 GHz.
  if (sampleType === "cpu") return { units: "samples", sampleRate: 1_000_000_000 };
  return { units: OBJECTS.has(sampleType) ? "objects" : sampleUnit, sampleRate: 100 };
}
