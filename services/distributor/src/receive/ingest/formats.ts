import type { IngestFormat } from "../../prepare/recording/pushed-recording.ts";

/** The values of the `format` parameter for each format. */
const NAMES: Readonly<Record<IngestFormat, readonly string[]>> = {
  pprof: ["pprof"],
  jfr: ["jfr"],
  folded: ["folded", "collapsed", "groups"],
  lines: ["lines"],
  tree: ["tree"],
  trie: ["trie"],
  speedscope: ["speedscope"],
  perf: ["perf", "perf_script"],
  cpuprofile: ["cpuprofile"],
  heapprofile: ["heapprofile"],
  gperftools: ["gperftools"],
};

const FORMATS = new Map(
  Object.entries(NAMES).flatMap(([format, names]) => names.map((name) => [name, format as IngestFormat])),
);

/**
 * Returns the format that a request names in its content type or `format` parameter, or undefined
 * if it names none that we know.
 */
export function statedFormat(parameter: string, contentType: string): IngestFormat | undefined {
  if (contentType.includes("binary/octet-stream+trie")) return "trie";
  if (contentType.includes("binary/octet-stream+tree")) return "tree";
  return FORMATS.get(parameter);
}

/** Returns whether the content type denotes a multipart form. */
export function isForm(contentType: string): boolean {
  return contentType.toLowerCase().includes("multipart/form-data");
}
