import { expect, it } from "@jest/globals";
import { JoinedProfile } from "./join-profiles.ts";

const frame = (functionName: string) => ({
  functionName,
  scriptId: "1",
  url: "",
  lineNumber: 0,
  columnNumber: 0,
});

it.each([
  { name: "keeps samples that had the processor", lengths: [10, 10, 50], cpuMicros: 80, want: [10, 10, 50] },
  { name: "takes a pause from its own sample", lengths: [10, 10, 900], cpuMicros: 45, want: [10, 10, 25] },
  {
    name: "scales samples that shared the processor",
    lengths: [20, 20, 20],
    cpuMicros: 30,
    want: [10, 10, 10],
  },
])("$name", ({ lengths, cpuMicros, want }) => {
  const joined = new JoinedProfile();
  const nodes = [
    { id: 1, callFrame: frame("(root)"), children: [2] },
    { id: 2, callFrame: frame("work") },
  ];
  joined.add(
    { nodes, startTime: 0, endTime: 0, samples: [2, 2, 2, 2], timeDeltas: [0, ...lengths] },
    cpuMicros,
  );
  expect(joined.toJSON().timeDeltas).toEqual([0, ...want]);
});
