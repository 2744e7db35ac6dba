import { create, type MessageInitShape } from "@bufbuild/protobuf";
import {
  ExportProfilesServiceRequestSchema,
  type ExportProfilesServiceRequest,
} from "@hearth/proto/opentelemetry/proto/collector/profiles/v1development";
import type { ProfileSchema } from "@hearth/proto/opentelemetry/proto/profiles/v1development";

import { NOW_NANOS } from "./fakes.ts";

type ProfileSketch = MessageInitShape<typeof ProfileSchema>;

const STRINGS = ["", "cpu", "nanoseconds", "main", "work", "service.name"];

export const cpuProfile: ProfileSketch = {
  sampleType: { typeStrindex: 1, unitStrindex: 2 },
  periodType: { typeStrindex: 1, unitStrindex: 2 },
  period: 10n,
  timeUnixNano: NOW_NANOS,
  samples: [{ stackIndex: 1, values: [7n] }],
};

/**
 * Creates an OTLP export request with profiles from a single service.
 *
 * @param more - additional resource attributes.
 */
export function exportOf(
  profiles: readonly ProfileSketch[],
  service = "api",
  more: Readonly<Record<string, string>> = {},
): ExportProfilesServiceRequest {
  const attributes = Object.entries({ "service.name": service, ...more }).map(([key, text]) => ({
    key,
    value: { value: { case: "stringValue", value: text } } as const,
  }));
  return create(ExportProfilesServiceRequestSchema, {
    resourceProfiles: [
      {
        resource: { attributes },
        scopeProfiles: [{ profiles: [...profiles] }],
      },
    ],
    dictionary: {
      mappingTable: [{}],
      locationTable: [{}, { lines: [{ functionIndex: 1 }] }, { lines: [{ functionIndex: 2 }] }],
      functionTable: [{}, { nameStrindex: 3 }, { nameStrindex: 4 }],
      linkTable: [{}],
      stringTable: STRINGS,
      attributeTable: [{}],
      stackTable: [{}, { locationIndices: [2, 1] }],
    },
  });
}

export const tooOld: ProfileSketch = { ...cpuProfile, timeUnixNano: 1_000_000_000_000_000_000n };
