import { labelValue, withLabels, type Labels } from "@hearth/labels";
import { buildPprof, ProtoWriter, type SampleSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { prepared, rejection, rowsOf, type InputChanges } from "../../../test/prepare/prepared-view.ts";

const limits = {
  labels: { maxLabelNamesPerSeries: 4, maxLabelNameLengthBytes: 12, maxLabelValueLengthBytes: 11 },
};
const bodyOf = (labels: SampleSketch["labels"] = {}): Uint8Array =>
  buildPprof({
    sampleTypes: [["cpu", "nanoseconds"]],
    samples: [
      { stack: ["query"], values: [5], labels },
      { stack: ["other work"], values: [995] },
    ],
  });

/** Prepares a profile and returns the sample labels that are stored for its `query` sample. */
function storedLabels(body: Uint8Array, changes: InputChanges = {}): string {
  const rows = rowsOf(prepared(body, { limits, ...changes }));
  const values = rows.flatMap(({ samples }) => Object.values(samples));
  expect(values.reduce((sum, value) => sum + value, 0n)).toBe(1000n);
  const { labels } = rows.find(({ samples }) => "query" in samples)!;
  return labels.replace("__name__=process_cpu ", "").replace("service_name=shop", "").trim();
}

describe("invalid sample labels", () => {
  it.each([
    {
      name: "are truncated if a value is too long",
      labels: { sql: "select a from b" },
      want: "sql=select a fr",
    },
    { name: "are truncated between characters", labels: { k: "ääääää" }, want: "k=äääää" },
    { name: "are removed if the name is too long", labels: { a_name_of_13_: "v", b: "w" }, want: "b=w" },
    { name: "are removed if the name is empty", labels: { "": "v", b: "w" }, want: "b=w" },
    { name: "are removed above the limit", labels: { d: "4", b: "2", c: "3", a: "1" }, want: "a=1 b=2" },
  ])("$name", ({ labels, want }) => {
    expect(storedLabels(bodyOf(labels))).toBe(want);
  });

  it("are removed if the name cannot be sanitized or becomes a duplicate", () => {
    const labels = { "a.b": "1", a_b: "2", "x-y": "3" };
    expect(storedLabels(bodyOf(labels), { limits: { ...limits, disableLabelSanitization: false } })).toBe(
      "a_b=1",
    );
  });

  it("are repaired if a value is not UTF-8", () => {
    const invalid = new ProtoWriter()
      .message(2, (sample) =>
        sample
          .packed(1, [1])
          .packed(2, [5])
          .message(3, (label) => label.number(1, 5).number(2, 6)),
      )
      .string(6, "digest")
      .bytes(6, Uint8Array.of(0xd6, 0x14, 0x50, 0x8c))
      .finish();
    const body = Buffer.concat([
      buildPprof({
        sampleTypes: [["cpu", "nanoseconds"]],
        samples: [
          { stack: ["query"], values: [0] },
          { stack: ["other work"], values: [995] },
        ],
      }),
      invalid,
    ]);
    expect(storedLabels(body)).toBe("digest=\ufffd\u0014P\ufffd");
    expect(prepared(body).counts.repairedStrings).toBe(1);
  });

  it("are counted", () => {
    const labels = { a: "a long value", b: "2", c: "3" };
    expect(prepared(bodyOf(labels), { limits }).counts).toMatchObject({
      truncatedLabels: 1,
      droppedLabels: 1,
    });
  });

  it("do not affect labels added by relabeling rules", () => {
    const series = (labels: Labels): Labels => withLabels(labels, { zone: "eu" });
    const rows = rowsOf(prepared(bodyOf({ a: "1", b: "2" }), { limits }, { series }));
    expect(rows.map(({ labels }) => labels)).toContain("__name__=process_cpu a=1 service_name=shop zone=eu");
  });

  it("differ from invalid labels of the profile itself, which is rejected", () => {
    const labels = { __name__: "process_cpu", service_name: "shop", sql: "select a from b" };
    expect(rejection(bodyOf(), { limits, labels })).toMatch(/^label_value_too_long: /u);
  });
});

describe("sample labels that storage sets itself", () => {
  it.each(["__type__", "__profile_type__", "__service_name__", "__period_unit__", "__delta__"])(
    "%s does not create a series, whose rows would look like duplicates",
    (name) => {
      const rows = rowsOf(prepared(bodyOf({ [name]: "x" })));
      expect(rows.map(({ samples }) => samples)).toEqual([{ query: 5n, "other work": 995n }]);
    },
  );
});

describe("a request ID as a sample label", () => {
  const samples = Array.from({ length: 1000 }, (_, n) => ({
    stack: ["serve"],
    values: [n === 998 ? 501 : 1, n === 999 ? 9e6 : 1000 - n],
    labels: { request_id: `r${n}`, endpoint: `e${n % 200}`, span_id: String(n + 1).padStart(16, "0") },
  }));
  const body = buildPprof({
    sampleTypes: [
      ["alloc_objects", "count"],
      ["alloc_space", "bytes"],
    ],
    samples,
  });

  it.each([true, false])(
    "loses only its values that are light in all types (built-in rules: %s)",
    (isBuiltIn) => {
      const { services, warnings } = prepared(body, { limits: { maxSampleLabelValues: 250 } }, { isBuiltIn });
      const { series, samples: stored } = services[0]!.profile;
      const valuesOf = (name: string): string[] => [
        ...new Set(series.map(({ labels }) => labelValue(labels, name))),
      ];
      expect(valuesOf("request_id")).toHaveLength(251);
      expect(valuesOf("request_id")).toEqual(expect.arrayContaining(["r998", "r999", "[other]"]));
      expect(valuesOf("endpoint")).toHaveLength(200);
      // Every span still has a sample of its own in each type.
      expect(stored.value.low.toSorted()).toEqual(
        Float64Array.from(samples.flatMap(({ values }) => values)).sort(),
      );
      expect(warnings).toEqual([expect.stringContaining("too many values: request_id;")]);
    },
  );
});

describe("the sender of a profile's rows", () => {
  const labels = { __name__: "process_cpu", service_name: "shop" };
  const [first, second] = ["00000000000000a1", "00000000000000b2"].map((id) => ({
    ...labels,
    __session_id__: id,
  }));
  const sendersOf = (changes: InputChanges, sampleLabels = {}): number[] => [
    ...prepared(bodyOf(sampleLabels), changes).services[0]!.profile.rows.sender!,
  ];

  it("is the same in all series that sample labels make", () => {
    const [sender] = sendersOf({ labels });
    expect(sendersOf({ labels }, { job: "export" })).toEqual([sender, sender]);
  });

  it.each([
    { name: "another pod", a: labels, b: { ...labels, pod: "b" }, isSame: false },
    { name: "another session, which is not stored", a: first!, b: second!, isSame: false },
    {
      name: "another session that aggregation may add",
      a: first!,
      b: second!,
      sumsSessions: true,
      isSame: true,
    },
  ])("is the same for $name: $isSame", ({ a, b, sumsSessions = false, isSame }) => {
    const [ofA, ofB] = [a, b].map((own) => sendersOf({ labels: own, limits: { sumsSessions } })[0]);
    expect(ofA === ofB).toBe(isSame);
  });

  it("is odd, which marks a single process, only with a session", () => {
    expect([labels, first!].map((own) => sendersOf({ labels: own })[0]! % 2)).toEqual([0, 1]);
  });
});
