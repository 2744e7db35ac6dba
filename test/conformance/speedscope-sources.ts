import { readFileSync } from "node:fs";
import { join } from "node:path";

import { type GoldenResponse, loadGoldenCase } from "./golden-case.ts";
import type { PprofJson } from "./pprof-rows.ts";

interface Frame {
  readonly name: string;
  readonly file?: string;
  readonly line?: number;
}

/** Adds the files and lines of a case's speedscope file to one of its recorded pprof responses. */
export function withSpeedscopeSources(name: string, id: string): GoldenResponse {
  const { steps, responses } = loadGoldenCase(name);
  const path = join(import.meta.dirname, "..", "fixtures", "golden", "profiles", steps[0]!.ingest!.profile!);
  const { frames } = (JSON.parse(readFileSync(path, "utf8")) as { shared: { frames: Frame[] } }).shared;
  const recorded = responses.get(id)!;
  const body = recorded.body as Required<PprofJson>;
  const stringTable = [...body.stringTable];
  const frameOf = (functionId: unknown): Frame => {
    const text = stringTable[Number(body.function.find((each) => each.id === functionId)!.name)];
    return frames.find((frame) => frame.name === text)!;
  };
  const functions = body.function.map((each) => ({
    ...each,
    filename: stringTable.push(frameOf(each.id).file ?? "") - 1,
  }));
  const location = body.location.map(({ line = [], ...rest }) => ({
    ...rest,
    line: line.map(({ functionId }) => ({ functionId, line: frameOf(functionId).line })),
  }));
  return { ...recorded, body: { ...body, stringTable, function: functions, location } };
}
