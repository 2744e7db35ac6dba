import { describe, expect, it } from "@jest/globals";
import { writableBlockFormat, type BlockReader } from "./block-format.ts";

/** The formats of a made-up next version of Hearth. */
const FORMATS = { oldest: 3, newest: 4 };

const readerOf =
  (component: string) =>
  (blockFormat: number): BlockReader => ({
    process: { components: [component] },
    isStopping: false,
    blockFormat,
  });
const frontend = readerOf("query-frontend");
const worker = readerOf("compaction-worker");

describe("the block format that writers may use", () => {
  it.each<{
    name: string;
    heard?: BlockReader[];
    isComplete?: boolean;
    areNodesCurrent?: boolean;
    want: number;
  }>([
    { name: "the process is alone", want: 4 },
    { name: "all are new", heard: [frontend(4), worker(4)], want: 4 },
    { name: "the readers are newer than the metastore", heard: [frontend(5)], want: 4 },
    { name: "a metastore node is old", heard: [frontend(4)], areNodesCurrent: false, want: 3 },
    { name: "some may not have been heard yet", heard: [frontend(4)], isComplete: false, want: 0 },
    { name: "no frontend reports on the backends", heard: [worker(4)], want: 0 },
    { name: "nobody sends heartbeats", heard: [], want: 0 },
    { name: "a backend is old", heard: [frontend(3), worker(4)], want: 3 },
    { name: "a worker is old", heard: [frontend(4), worker(3)], isComplete: false, want: 3 },
    { name: "an old worker has stopped", heard: [frontend(4), { ...worker(3), isStopping: true }], want: 4 },
  ])("is $want if $name", ({ heard, isComplete = true, areNodesCurrent = true, want }) => {
    const readers = heard && { heard, isComplete };
    expect(writableBlockFormat({ areNodesCurrent, readers }, FORMATS)).toBe(want);
  });
});
