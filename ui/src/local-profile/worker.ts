// Holds one file in a Web Worker, so that parsing and analyzing it never freezes the page.
import {
  analyzeProfile,
  identifyWeightedTree,
  joinRuns,
  reportLineCosts,
  sumLines,
  type AnalysisOptions,
  type WeightedCallTree,
} from "@hearth/analysis";
import type { TypedCallTree } from "@hearth/formats";
import { readFile, type FileOptions } from "@hearth/formats/local-file";
import { writeStacks, type StackFormat } from "@hearth/formats/output/stacks";

/** The call trees of the open file, one per sample type. `index` below is a position in it. */
let opened: readonly TypedCallTree[] = [];
/** The trees with normalized function names, for analysis. Exports use the names in `opened`. */
let identified: WeightedCallTree[] = [];

const TASKS = {
  async open(file: Blob, options?: FileOptions) {
    const { profiles, ...rest } = await readFile(file, options);
    opened = profiles;
    identified = [];
    return {
      ...rest,
      sampleTypes: profiles.map(({ kind, type, unit, sampleValue }) => ({ kind, type, unit, sampleValue })),
    };
  },
  analyze: (index: number, options: AnalysisOptions) =>
    analyzeProfile((identified[index] ??= identifyWeightedTree(opened[index]!.tree)), options),
  lines(index: number, functionName: string) {
    const { tree, aggregates } = joinRuns([opened[index]!]);
    return reportLineCosts(sumLines(tree, aggregates, functionName), []);
  },
  write: (index: number, format: StackFormat, caption: string) =>
    writeStacks({ ...opened[index]!, caption }, format),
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
