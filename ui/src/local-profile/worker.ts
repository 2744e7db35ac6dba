// Holds one file in a Web Worker, so that parsing and analyzing it never freezes the page.
import { analyzeProfile, type AnalysisOptions } from "@hearth/analysis";
import { writeStacks, type StackFormat } from "@hearth/render/stacks";

import { readFile, type FileFormat, type LocalProfile } from "./read-file.ts";

let opened: readonly LocalProfile[] = [];

const TASKS = {
  async open(file: Blob, format?: FileFormat) {
    const { profiles, ...rest } = await readFile(file, format);
    opened = profiles;
    return { ...rest, sampleTypes: profiles.map(({ group, type, unit }) => ({ group, type, unit })) };
  },
  analyze: (index: number, options: AnalysisOptions) => analyzeProfile(opened[index]!.tree, options),
  write: (index: number, format: StackFormat) => writeStacks(opened[index]!, format),
};

export type Tasks = typeof TASKS;

addEventListener("message", (event) => void respond(event));

async function respond({
  data: [task, args],
  ports: [port],
}: MessageEvent<[keyof Tasks, unknown[]]>): Promise<void> {
  try {
    port?.postMessage({ result: await Reflect.apply(TASKS[task], undefined, args) }, []);
  } catch (error) {
    port?.postMessage({ problem: (error as Error).message }, []);
  }
}
