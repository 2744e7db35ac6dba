import type { JsonObject } from "@bufbuild/protobuf";
import { checkSymbols, stringAt } from "@hearth/symbols";
import { describe, expect, it } from "@jest/globals";
import {
  convertOtlpExport,
  decodeOtlpExport,
  decodeOtlpExportJson,
  DEFAULT_CONVERT_LIMITS,
} from "../index.ts";
import { linesOf } from "../../../test/otlp/readable.ts";
import { encodeCurrent, encodeEarlier, exportSketch } from "../../../test/otlp/sketch.ts";

const STRINGS = ["main", "/bin/api", "custom", "bytes", "region", "eu", "$Proxy7.pay"];
const TABLES = ["string", "mapping", "location", "function", "stack", "attribute"];

/**
 * Builds the same export in several ways. The tables in `filled` start with a real entry, and
 * `firstString` is the first real entry of the string table.
 */
function request(filled: readonly string[], firstString = "main"): JsonObject {
  const table = <T>(name: string, empty: T, entries: T[]): T[] =>
    filled.includes(name) ? entries : [empty, ...entries];
  const at = (name: string, index = 0): number => index + Number(!filled.includes(name));
  const stringTable = table("string", "", [...new Set([firstString, ...STRINGS])]);
  const text = (value: string): number => stringTable.indexOf(value);
  const named = (index: number): JsonObject => ({ lines: [{ functionIndex: at("function", index) }] });
  const sample = {
    stackIndex: at("stack"),
    attributeIndices: [at("attribute")],
    values: [5],
    timestampsUnixNano: ["1"],
  };
  return exportSketch({
    profiles: [
      { sampleType: { typeStrindex: text("custom"), unitStrindex: text("bytes") }, samples: [sample] },
    ],
    dictionary: {
      stringTable,
      mappingTable: table<JsonObject>("mapping", {}, [
        { memoryLimit: "8192", filenameStrindex: text("/bin/api") },
      ]),
      functionTable: table<JsonObject>("function", {}, [
        { nameStrindex: text("main") },
        { nameStrindex: text("$Proxy7.pay") },
      ]),
      locationTable: table("location", {}, [
        { mappingIndex: at("mapping"), address: "16" },
        named(1),
        named(0),
      ]),
      stackTable: table<JsonObject>("stack", {}, [
        { locationIndices: [0, 1, 2].map((index) => at("location", index)) },
      ]),
      attributeTable: table<JsonObject>("attribute", {}, [
        { keyStrindex: text("region"), value: { stringValue: "eu" } },
      ]),
      linkTable: [filled.includes("link") ? { spanId: "ERITFBUWFxg=" } : {}],
    },
  });
}

describe.each([
  ["OTLP 1.10", (sent: JsonObject) => decodeOtlpExport(encodeCurrent(sent))],
  ["OTLP 1.8", (sent: JsonObject) => decodeOtlpExport(encodeEarlier(sent))],
  ["JSON", (sent: JsonObject) => decodeOtlpExportJson(Buffer.from(JSON.stringify(sent)))],
])("in %s, a real entry at index 0", (_, decode) => {
  it.each<{ filled: string[]; firstString?: string }>([
    { filled: [] },
    ...[...TABLES, "link"].map((table) => ({ filled: [table] })),
    ...STRINGS.map((firstString) => ({ filled: TABLES, firstString })),
  ])("loses nothing, and is reported: $filled $firstString", ({ filled, firstString }) => {
    const converted = convertOtlpExport(decode(request(filled, firstString)), {
      nowNanos: 1n,
      limits: DEFAULT_CONVERT_LIMITS,
    });
    const { strings, mappings, locations, stacktraces } = converted.symbols;
    checkSymbols(converted.symbols);
    expect(linesOf(converted)).toEqual([
      "custom:custom:bytes:: {region=eu service_name=unknown_service} [main;$Proxy_.pay;0x10=5]",
    ]);
    const leafMapping = locations.mapping[stacktraces.location.at(-1)!]!;
    expect(stringAt(strings, mappings.filename[leafMapping]!)).toBe("/bin/api");
    expect(converted.warnings).toEqual(
      filled.slice(0, 1).map((table) => expect.stringContaining(`${table}_table`)),
    );
  });
});
