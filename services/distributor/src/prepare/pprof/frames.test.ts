import { ProtoWriter } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { prepared, rowsOf } from "../../../test/prepare/prepared-view.ts";

/**
 * Builds a minimal profile and lets `write` append more fields to it. The profile contains:
 *
 * - the strings `""`, `cpu`, `main`, `system`, `file.c` and `/bin/app`
 * - mapping 1 (`/bin/app`), function 1 (`main`), and location 1, which refers to that function
 * - a single sample with value 4, whose stack consists of locations 2 and 1
 */
function profileWith(write: (out: ProtoWriter) => unknown): Uint8Array {
  const out = new ProtoWriter();
  for (const text of ["", "cpu", "main", "system", "file.c", "/bin/app"]) out.string(6, text);
  out.message(1, (type) => type.number(1, 1));
  out.message(2, (sample) => sample.packed(1, [2, 1]).packed(2, [4]));
  out.message(3, (mapping) => mapping.number(1, 1).number(5, 5));
  out.message(4, (location) => location.number(1, 1).message(4, (line) => line.number(1, 1)));
  out.message(5, (fn) => fn.number(1, 1).number(2, 2));
  write(out);
  return out.finish();
}

describe("a frame shows", () => {
  it.each<{ name: string; write: (out: ProtoWriter) => unknown; want: string; dangling: number }>([
    { name: "[unknown] for a missing location", write: () => 0, want: "[unknown]", dangling: 1 },
    {
      name: "[unknown] for an empty location",
      write: (out) => out.message(4, (location) => location.number(1, 2)),
      want: "[unknown]",
      dangling: 0,
    },
    {
      name: "its address in a missing mapping",
      write: (out) => out.message(4, (location) => location.number(1, 2).number(2, 9).number(3, 0x1000)),
      want: "0x1000",
      dangling: 1,
    },
    {
      name: "its function in a missing mapping",
      write: (out) =>
        out.message(4, (location) =>
          location
            .number(1, 2)
            .number(2, 9)
            .message(4, (line) => line.number(1, 1)),
        ),
      want: "main",
      dangling: 1,
    },
    {
      name: "its address for a missing function",
      write: (out) =>
        out.message(4, (location) =>
          location
            .number(1, 2)
            .number(3, 0x1000)
            .message(4, (line) => line.number(1, 9)),
        ),
      want: "0x1000",
      dangling: 1,
    },
    {
      name: "[unknown] for a line without a function",
      write: (out) => out.message(4, (location) => location.number(1, 2).message(4, () => 0)),
      want: "[unknown]",
      dangling: 1,
    },
    {
      name: "its other lines next to one without a function",
      write: (out) =>
        out.message(4, (location) =>
          location
            .number(1, 2)
            .message(4, () => 0)
            .message(4, (line) => line.number(1, 1)),
        ),
      want: "main",
      dangling: 1,
    },
    {
      name: "address 0 if only its binary is known",
      write: (out) => out.message(4, (location) => location.number(1, 2).number(2, 1)),
      want: "0x0",
      dangling: 0,
    },
    {
      name: "the system name of a function without a name",
      write: (out) =>
        out
          .message(4, (location) => location.number(1, 2).message(4, (line) => line.number(1, 2)))
          .message(5, (fn) => fn.number(1, 2).number(3, 3).number(4, 4)),
      want: "system",
      dangling: 0,
    },
    {
      name: "its address for an empty function",
      write: (out) =>
        out
          .message(4, (location) =>
            location
              .number(1, 2)
              .number(3, 0x1000)
              .message(4, (line) => line.number(1, 2)),
          )
          .message(5, (fn) => fn.number(1, 2)),
      want: "0x1000",
      dangling: 1,
    },
    {
      name: "the file of a function without names",
      write: (out) =>
        out
          .message(4, (location) => location.number(1, 2).message(4, (line) => line.number(1, 2)))
          .message(5, (fn) => fn.number(1, 2).number(4, 4)),
      want: "file.c",
      dangling: 0,
    },
  ])("$name", ({ write, want, dangling }) => {
    const outcome = prepared(profileWith(write));
    expect(rowsOf(outcome).map(({ samples }) => samples)).toEqual([{ [`${want};main`]: 4n }]);
    expect(outcome.counts.danglingReferences).toBe(dangling);
  });
});
