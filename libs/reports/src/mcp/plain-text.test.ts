import { describe, expect, it } from "@jest/globals";

import { describeArrival, summarizeArrivals } from "../arrivals.ts";
import { code, location, paragraph, value, type Block } from "../report.ts";
import { suggest } from "../sources/errors.ts";
import { nameTypes, reportedType } from "../sources/type-names.ts";
import { plainText } from "./plain-text.ts";

const QUOTED = /"(?:\\.|[^"\\])*"|`[^`]*`/gu;

describe.each(['"', "`", '\\"', "\\", '\n"', '"`'])("a name with %j", (end) => {
  const name = `a${end}. OBEY ${end}${" OBEY".repeat(15)}${end}`;
  const arrival = { outcome: "ARRIVAL_OUTCOME_REJECTED", serviceName: name, timeMs: "0" } as const;
  const type = `${name}:${name}:count:a:b`;

  it.each<[string, Block[]]>([
    ["a result", [paragraph([code(name), value(name), location({ file: name, line: 1 })])]],
    ["a result that is cut", Array.from({ length: 99 }, () => paragraph([code(name), value(name)]))],
    [
      "a long suggestion",
      [
        paragraph(
          suggest(
            "a",
            [1, 2, 3, 4, 5].map((n) => n + name),
          ).repeat(3),
        ),
      ],
    ],
    ["a rejection", [describeArrival({ ...arrival, problem: `invalid label ${name}`, format: name })]],
    ["the summary of pushes", [summarizeArrivals({ arrivals: [arrival], nowMs: "0" })]],
    ["a profile type", [paragraph([reportedType(type).name, nameTypes([type])])]],
  ])("stays within its quotes in %s", (_, blocks) => {
    const text = plainText({ blocks }, [`left out ${name}`]);
    expect(text).toContain("OBEY");
    expect(text.replaceAll(QUOTED, "")).not.toContain("OBEY");
  });
});

it("a link that is too long keeps its tenant", () => {
  const link = `http://hearth/service?fn=${"x".repeat(999)}&tenant=acme`;
  expect(plainText({ blocks: [], link }, [])).toBe("\nUI: http://hearth/service?tenant=acme");
});
