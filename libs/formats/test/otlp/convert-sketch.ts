import type { JsonObject } from "@bufbuild/protobuf";
import {
  convertOtlpExport,
  decodeOtlpExport,
  DEFAULT_CONVERT_LIMITS,
  type ConvertedExport,
  type ConvertOptions,
} from "../../src/otlp/index.ts";
import { samplesOf } from "./readable.ts";
import {
  encodeCurrent,
  exportSketch,
  profileSketch,
  typeSketch,
  type ExportSketch,
  type SampleSketch,
} from "./sketch.ts";

export function convert(sketch: ExportSketch, options: Partial<ConvertOptions> = {}): ConvertedExport {
  const exported = decodeOtlpExport(encodeCurrent(exportSketch(sketch)));
  return convertOtlpExport(exported, { nowNanos: 99n, limits: DEFAULT_CONVERT_LIMITS, ...options });
}

export function convertOne(
  samples: readonly SampleSketch[],
  profile: JsonObject = {},
  dictionary: JsonObject = {},
): ConvertedExport {
  return convert({ profiles: [profileSketch(samples, profile)], dictionary });
}

/**
 * Converts an export that contains a single profile, and returns the resulting samples as strings.
 */
export function samplesOfOne(samples: readonly SampleSketch[], profile: JsonObject = {}): string[] {
  const { profiles, symbols } = convertOne(samples, profile);
  return profiles.flatMap(({ groups }) => groups.flatMap((group) => samplesOf(symbols, group)));
}

export const OTHER: JsonObject = { sampleType: typeSketch("custom", "nanoseconds"), period: "0" };
export const PLAIN: JsonObject = { sampleType: typeSketch("inuse_space", "bytes"), period: "0" };
export const TIMES = ["1", "2", "3"];
