import { glob, readFile, stat } from "node:fs/promises";
import { resolve } from "node:path";
import { InvalidArgumentError } from "@hearth/errors";
import type { Clock } from "@hearth/runtime";
import { parseDocument } from "yaml";

import { issuesOf, plainDataOf, targetGroup, type FileConfig, type TargetGroup } from "../jobs/job-schema.ts";
import { messageOf } from "../problem.ts";
import type { Candidate } from "../targets/target.ts";
import { polling, type Discovery, type Sink } from "./discovery.ts";

/** Files are parsed on the main thread, and YAML is parsed far more slowly than JSON. */
const MAX_JSON_BYTES = 1024 * 1024;
const MAX_YAML_BYTES = 64 * 1024;
const REMEDY = "correct the file, which must be a list of entries with targets and labels";

const targetGroups = targetGroup.array();

export function* candidatesOf(
  groups: readonly TargetGroup[],
  meta: Candidate["labels"] = {},
): Generator<Candidate> {
  for (const { targets, labels } of groups)
    for (const address of targets) yield { labels: { ...labels, ...meta, __address__: address } };
}

/** Reads target groups from files. A file that has become invalid keeps its last targets. */
export function fileDiscovery(config: FileConfig, baseDir: string, clock: Pick<Clock, "sleep">): Discovery {
  const texts = new Map<string, string>();
  const readOne = async (path: string, sink: Sink): Promise<void> => {
    const isJson = path.endsWith(".json");
    const limitBytes = isJson ? MAX_JSON_BYTES : MAX_YAML_BYTES;
    if ((await stat(path)).size > limitBytes)
      throw new InvalidArgumentError(`it is larger than ${limitBytes} bytes, so split it`);
    const text = await readFile(path, "utf8");
    if (text === texts.get(path)) return;
    const groups = targetGroups.safeParse(parse(text, isJson));
    if (!groups.success) throw new InvalidArgumentError(issuesOf(groups.error)[0]!);
    await sink.set(path, candidatesOf(groups.data, { __meta_filepath: path }));
    texts.set(path, text);
  };
  const refresh = async (sink: Sink): Promise<void> => {
    const found = await Array.fromAsync(glob(config.files, { cwd: baseDir }));
    const paths = new Set(found.map((path) => resolve(baseDir, path)));
    for (const path of texts.keys()) if (!paths.has(path)) texts.delete(path);
    await sink.keepOnly(paths);
    const failures = paths.size === 0 ? [`no file matches ${config.files.join(", ")}`] : [];
    for (const path of paths)
      await readOne(path, sink).catch((error: unknown) => failures.push(`${path}: ${messageOf(error)}`));
    if (failures.length > 0) throw new InvalidArgumentError(failures[0]!);
  };
  const poll = polling(refresh, { intervalMs: config.refresh_interval, remedy: REMEDY }, clock);
  return (sink, stop) => poll(sink, stop).finally(() => texts.clear());
}

/** Tenants see the error, so it leaves out the parser's message, which quotes the file. */
function parse(text: string, isJson: boolean): unknown {
  try {
    if (isJson) return JSON.parse(text);
    const document = parseDocument(text, { prettyErrors: false });
    if (document.errors.length > 0) throw document.errors[0];
    return plainDataOf(document);
  } catch (cause) {
    throw new InvalidArgumentError(`it is not valid ${isJson ? "JSON" : "YAML"}`, { cause });
  }
}
