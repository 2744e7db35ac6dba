import {
  buildServices,
  convertOtlpExport,
  decodeOtlpExport,
  DEFAULT_CONVERT_LIMITS,
  type OtlpExport,
} from "@hearth/formats/otlp";
import { bench, group } from "mitata";

import { nodeWideExport, PROFILES, RESOURCES } from "../system/otlp/node-wide-export.ts";

/**
 * Measures how long it takes to decode a typical OTLP export from a node-wide eBPF profiler. The
 * export contains many small profiles from different processes, all sharing one dictionary.
 */
export function register(): void {
  const { body } = nodeWideExport(7, 0);
  const convert = (exported: OtlpExport) =>
    convertOtlpExport(exported, { nowNanos: 0n, limits: DEFAULT_CONVERT_LIMITS });
  const exported = decodeOtlpExport(body);
  const converted = convert(exported);

  group(`otlp: ${PROFILES} profiles of ${RESOURCES} resources, ${body.length} bytes`, () => {
    bench("decode", () => decodeOtlpExport(body));
    bench("convert", () => convert(exported));
    bench("build rows", () => buildServices(converted, { tenant: "t", rules: { renameWallCpu: true } }));
  });
}
