/**
 * Merges block files into another, and prints what that cost. It runs in a process of its own, so
 * that no earlier work has left free memory behind. Its arguments are `merge` or `rewrite`, the
 * output and the sources.
 */
import { closeSync, openSync, readFileSync, readSync, writeFileSync } from "node:fs";

import { mergeBlocks, MergeMemory, type MergeSource } from "@hearth/block";
import { readBlockMeta } from "@hearth/block/testing";

import { cpuSecondsOf, peakMibOf, resetPeakOf } from "../../support/process-cpu.ts";

const [kind, outputPath, ...sourcePaths] = process.argv.slice(2);
const sources = sourcePaths.map(openSource);
const output = openSync(outputPath!, "w");
const openSink = () => ({ write: (bytes: Uint8Array) => writeFileSync(output, bytes) });
const deletions = { list: [], upTo: 0, isRewrite: kind === "rewrite" };

// The second collection waits until the first has freed the files that were read.
for (let i = 0; i < 2; i++) globalThis.gc!();
const { pid } = process;
resetPeakOf(pid);
const [startMib, startSeconds] = [peakMibOf(pid), cpuSecondsOf(pid)];
await mergeBlocks({ sources, openSink, deletions }, new AbortController().signal);
const memory = `${(peakMibOf(pid) - startMib).toFixed(0)} MiB, predicted ${predictedMib().toFixed(0)} MiB`;
console.log(`${kind}: ${(cpuSecondsOf(pid) - startSeconds).toFixed(1)} s of CPU, ${memory}`);
closeSync(output);

function openSource(path: string): MergeSource {
  const file = openSync(path, "r");
  const read = (offset: number, length: number): Promise<Uint8Array> => {
    const bytes = new Uint8Array(length);
    readSync(file, bytes, 0, length, offset);
    return Promise.resolve(bytes);
  };
  return { meta: readBlockMeta(readFileSync(path)), reader: { read } };
}

function predictedMib(): number {
  const predicted = new MergeMemory();
  for (const { meta } of sources) predicted.add(meta);
  return predicted.bytes / 2 ** 20;
}
