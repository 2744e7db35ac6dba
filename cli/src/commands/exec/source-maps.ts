import { readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { FlattenMap, originalPositionFor, decodedMappings, type TraceMap } from "@jridgewell/trace-mapping";
import type { CpuNode } from "./node-recorder.ts";

const MAP_COMMENT = "//# sourceMappingURL=";

/** Gives the functions of V8's profiles the files, lines and names that they have in the source. */
export class SourceMaps {
  /** Says which maps were unusable. Their code keeps its generated positions. */
  readonly warnings: string[] = [];
  readonly #maps = new Map<string, { mapUrl: string | undefined; map: TraceMap | undefined }>();

  /** @param mapUrl - the source map's URL, or undefined if V8 has already forgotten the script. */
  apply(node: CpuNode, mapUrl: string | undefined): CpuNode {
    const { url } = node.callFrame;
    let known = this.#maps.get(url);
    if (!known || known.mapUrl !== mapUrl)
      this.#maps.set(url, (known = { mapUrl, map: this.#load(url, mapUrl) }));
    return known.map ? mapped(node, known.map) : node;
  }

  #load(url: string, stated: string | undefined): TraceMap | undefined {
    const script = url.startsWith("/") ? pathToFileURL(url).href : url;
    if (!script.startsWith("file:")) return undefined;
    const mapUrl = stated ?? mapUrlInFile(script);
    if (mapUrl === "") return undefined;
    try {
      const isInline = mapUrl.startsWith("data:");
      const base = new URL(isInline ? script : mapUrl, script);
      const map = new FlattenMap(isInline ? decodeDataUrl(mapUrl) : readFileSync(base, "utf8"), base.href);
      // Decode now, so that invalid mappings throw here.
      decodedMappings(map);
      return map;
    } catch (error) {
      const reason = (error as NodeJS.ErrnoException).code === "ENOENT" ? "missing" : "unreadable";
      // Many packages are published without the maps that they name, which users cannot change.
      if (!script.includes("/node_modules/"))
        this.warnings.push(
          `the source map of ${script} is ${reason}, so its lines are those of the generated code`,
        );
      return undefined;
    }
  }
}

function mapped(node: CpuNode, map: TraceMap): CpuNode {
  const { callFrame, positionTicks = [] } = node;
  const { functionName, lineNumber, columnNumber } = callFrame;
  if (lineNumber < 0 || columnNumber < 0) return node;
  // The code outside of all functions starts with the compiler's preamble, which has no source.
  const isWholeScript = functionName === "" && lineNumber === 0 && columnNumber === 0;
  const start = isWholeScript
    ? { source: map.sources.length === 1 ? map.resolvedSources[0] : undefined, line: 1, column: 0 }
    : originalPositionFor(map, { line: lineNumber + 1, column: columnNumber });
  if (!start.source) return node;
  return {
    ...node,
    callFrame: {
      ...callFrame,
      functionName: originalName(callFrame, map) ?? functionName,
      url: start.source,
      lineNumber: start.line - 1,
      columnNumber: start.column,
    },
    // V8 counts ticks (samples) by line, without a column, so we map the start of each line. Ticks
    // on the function's first line, which may be all of a minified file, go to the function's
    // start.
    positionTicks: positionTicks.flatMap(({ line, ticks }) => {
      const column = decodedMappings(map)[line - 1]?.[0]?.[0];
      if (column === undefined) return [];
      const found = line === lineNumber + 1 ? start : originalPositionFor(map, { line, column });
      return found.source === start.source ? [{ line: found.line!, ticks }] : [];
    }),
  };
}

/**
 * V8 locates a function at its parameter list, where the map would give a parameter's name. The
 * function's minified name stands just before the list, as in `function a(b)` and `a=b=>`.
 */
function originalName({ functionName, lineNumber, columnNumber }: CpuNode["callFrame"], map: TraceMap) {
  if (!/^[\w$]+$/u.test(functionName)) return undefined;
  const column = columnNumber - functionName.length;
  // A mapping has its generated column at index 0, and the index of its name, if any, at index 4.
  const index = decodedMappings(map)[lineNumber]?.findLast(
    (segment) => segment.length === 5 && (segment[0] === column || segment[0] === column - 1),
  )?.[4];
  return index === undefined ? undefined : map.names[index];
}

function decodeDataUrl(url: string): string {
  const comma = url.indexOf(",");
  const content = url.slice(comma + 1);
  return url.slice(0, comma).endsWith(";base64")
    ? Buffer.from(content, "base64").toString()
    : decodeURIComponent(content);
}

function mapUrlInFile(script: string): string {
  try {
    const lastLine = readFileSync(new URL(script), "utf8").trimEnd().split("\n").at(-1)!;
    return lastLine.startsWith(MAP_COMMENT) ? lastLine.slice(MAP_COMMENT.length) : "";
  } catch {
    return "";
  }
}
