import { create, type DescMessage, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import {
  DiffResponseSchema,
  SelectMergeStacktracesResponseSchema,
  SelectSeriesResponseSchema,
  SeriesResponseSchema,
} from "@hearth/proto/querier/v1";
import { LabelValuesResponseSchema } from "@hearth/proto/types/v1";

import {
  chart,
  diff,
  flameGraph,
  podList,
  type Scope,
  serviceList,
} from "../../bench/system/everyday/questions.ts";

const SCOPE: Scope = { service: 0, kind: "cpu", startUnixMs: 0, endUnixMs: 60_000 };
const DIFF = diff({ left: SCOPE, right: SCOPE });

describe.each([
  { name: "a flame graph's total", question: flameGraph(SCOPE), respond: (n: number) => graphOf(n, 6) },
  { name: "a flame graph's nodes", question: flameGraph(SCOPE), respond: (n: number) => graphOf(6, n) },
  { name: "a diff's left side", question: DIFF, respond: (n: number) => diffOf(n, 6) },
  { name: "a diff's right side", question: DIFF, respond: (n: number) => diffOf(6, n) },
  {
    name: "a chart",
    question: chart(SCOPE),
    respond: (n: number) =>
      encode(SelectSeriesResponseSchema, {
        series: Array(n).fill({ points: [{ timestamp: 1n }, { value: 1 }] }),
      }),
  },
  {
    name: "the pods",
    question: podList(SCOPE, 6),
    respond: (n: number) => encode(LabelValuesResponseSchema, { names: Array(n).fill("pod") }),
  },
  {
    name: "the services",
    question: serviceList(SCOPE, 1),
    respond: (n: number) => encode(SeriesResponseSchema, { labelsSet: Array(n).fill({}) }),
  },
])("the check of $name in the benchmark `everyday`", ({ question, respond }) => {
  const check = (total: number): void => question.check(respond(total), () => ({ min: 6, max: 6 }));

  it("accepts the total that was pushed", () => {
    expect(() => check(6)).not.toThrow();
  });

  it.each([0, 5, 7])("rejects %d instead of 6", (total) => {
    expect(() => check(total)).toThrow(`got ${total}, not`);
  });
});

function graphOf(total: number, self: number): Uint8Array {
  const levels = [{ values: [0n, 6n, 0n, 0n] }, { values: [0n, 6n, BigInt(self), 1n] }];
  return encode(SelectMergeStacktracesResponseSchema, { flamegraph: { total: BigInt(total), levels } });
}

function diffOf(left: number, right: number): Uint8Array {
  return encode(DiffResponseSchema, { flamegraph: { leftTicks: BigInt(left), rightTicks: BigInt(right) } });
}

function encode<Schema extends DescMessage>(schema: Schema, message: MessageInitShape<Schema>): Uint8Array {
  return toBinary(schema, create(schema, message));
}
