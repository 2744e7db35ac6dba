import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { encodedMap, TraceMap, type SourceMapSegment } from "@jridgewell/trace-mapping";
import { afterAll, expect, it } from "@jest/globals";
import { SourceMaps } from "./source-maps.ts";

const root = mkdtempSync(join(tmpdir(), "hearth-maps-"));
afterAll(() => rmSync(root, { recursive: true }));
const base = `${pathToFileURL(root).href}/`;

/** This is the map of `function a(b){…}var c=d=>{` and one more line, made from two sources. */
const mappings: SourceMapSegment[][] = [
  [
    [0, 0, 39, 0],
    [9, 0, 39, 9, 0],
    [20, 1, 4, 6, 1],
    [22, 1, 4, 15, 2],
  ],
  [[2, 1, 6, 2]],
];
const fields = {
  version: 3 as const,
  sourceRoot: "../src",
  sources: ["a.ts", "b.ts"],
  names: ["price", "ship", "order"],
};
const MAP = JSON.stringify(encodedMap(new TraceMap({ ...fields, mappings })));
const INLINE = `data:application/json;charset=utf-8;base64,${Buffer.from(MAP).toString("base64")}`;
mkdirSync(join(root, "maps"));
writeFileSync(join(root, "maps", "app.map"), MAP);
writeFileSync(join(root, "maps", "broken.map"), MAP.slice(0, -9));
writeFileSync(join(root, "maps", "app.js"), "//# sourceMappingURL=app.map\n");

function apply(mapUrl: string | undefined, functionName = "a", columnNumber = 10) {
  const maps = new SourceMaps();
  const callFrame = { functionName, scriptId: "1", url: `${base}maps/app.js`, lineNumber: 0, columnNumber };
  const positionTicks = [1, 2].map((line) => ({ line, ticks: 1 }));
  const node = maps.apply({ id: 1, callFrame, positionTicks }, mapUrl);
  return {
    place: `${node.callFrame.functionName} ${node.callFrame.url.replace(base, "")}:${node.callFrame.lineNumber + 1}`,
    lines: node.positionTicks?.map(({ line }) => line),
    warnings: maps.warnings,
  };
}

it.each([
  { name: "is inline", mapUrl: INLINE },
  { name: "is inline, without Base64", mapUrl: `data:application/json,${encodeURIComponent(MAP)}` },
  { name: "is a file", mapUrl: "app.map" },
  { name: "only the script's file names", mapUrl: undefined },
])("applies a map that $name", ({ mapUrl }) => {
  expect(apply(mapUrl)).toEqual({ place: "price src/a.ts:40", lines: [40], warnings: [] });
});

it("names a minified arrow function after its variable, not its parameter", () => {
  expect(apply(INLINE, "c", 22)).toMatchObject({ place: "ship src/b.ts:5", lines: [5, 7] });
  expect(apply(INLINE, "", 22).place).toBe(" src/b.ts:5");
});

it.each([
  { mapUrl: "gone.map", want: "is missing" },
  { mapUrl: "broken.map", want: "is unreadable" },
])("keeps the generated position, and warns that the map $want", ({ mapUrl, want }) => {
  expect(apply(mapUrl)).toEqual({
    place: "a maps/app.js:1",
    lines: [1, 2],
    warnings: [expect.stringContaining(want)],
  });
});
