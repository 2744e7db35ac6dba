import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import {
  fitLabels,
  isLabelViolation,
  labelSet,
  reduceSessionId,
  sanitizeLabels,
  sortLabels,
  validateLabels,
  type Label,
  type Labels,
} from "./index.ts";

const limits = { maxLabelNamesPerSeries: 4, maxLabelNameLengthBytes: 12, maxLabelValueLengthBytes: 11 };
const label = (name: string, value: string): Label => ({ name, value });
const named = [label("__name__", "process_cpu"), label("service_name", "app")];

describe("validateLabels", () => {
  it.each([
    {
      name: "an empty label set",
      labels: [],
      want: [
        "missing_labels",
        "at least one label pair is required per profile: send __name__ and service_name",
      ],
    },
    {
      name: "too many labels, before checking anything else",
      labels: ["a", "b", "c", "d", "e"].map((name) => label(name, "v")),
      want: [
        "max_label_names_per_series",
        `profile series '{a="v", b="v", c="v", d="v", e="v"}' has 5 label names; limit 4 (max_label_names_per_series): send fewer labels or raise the limit`,
      ],
    },
    {
      name: "no profile name",
      labels: [label("service_name", "app")],
      want: [
        "invalid_labels",
        `invalid labels '{service_name="app"}': label __name__ is missing or empty; set it to the kind of profile, such as process_cpu or memory`,
      ],
    },
    {
      name: "an empty profile name",
      labels: [label("__name__", ""), label("service_name", "app")],
      want: [
        "invalid_labels",
        `invalid labels '{service_name="app"}': label __name__ is missing or empty; set it to the kind of profile, such as process_cpu or memory`,
      ],
    },
    {
      name: "no service",
      labels: [label("__name__", "cpu")],
      want: [
        "missing_labels",
        `invalid labels '{__name__="cpu"}': service name is not provided; set the label service_name`,
      ],
    },
    {
      name: "a label name that is too long in bytes",
      labels: [...named, label("üüüüüüü", "v")],
      want: [
        "label_name_too_long",
        `profile with labels '{__name__="process_cpu", service_name="app", üüüüüüü="v"}' has a label name that is too long: 'üüüüüüü' has 14 bytes, and the limit is 12 (max_label_name_length); shorten it or raise the limit`,
      ],
    },
    {
      name: "a label value that is too long",
      labels: [...named, label("k", "123456789012")],
      want: [
        "label_value_too_long",
        `profile with labels '{__name__="process_cpu", k="123456789012", service_name="app"}' has a label value that is too long: the value of 'k' has 12 bytes, and the limit is 11 (max_label_value_length); shorten it or raise the limit`,
      ],
    },
    {
      name: "an empty label name",
      labels: [...named, label("", "x")],
      want: [
        "invalid_labels",
        `invalid labels '{="x", __name__="process_cpu", service_name="app"}': invalid label name '': it is empty`,
      ],
    },
    {
      name: "a lone surrogate",
      labels: [...named, label("k", "\ud800")],
      want: [
        "invalid_labels",
        `invalid labels '{__name__="process_cpu", k="\\ufffd", service_name="app"}': the value of label 'k' is not valid UTF-8`,
      ],
    },
    {
      name: "a repeated name, even with equal values",
      labels: [...named, label("pod", "a"), label("pod", "a")],
      want: [
        "duplicate_label_names",
        `profile with labels '{__name__="process_cpu", pod="a", pod="a", service_name="app"}' has duplicate label name: 'pod'; send each name once`,
      ],
    },
  ])("rejects $name", ({ labels, want: [reason, message] }) => {
    expect(validateLabels(sortLabels(labels), limits)).toMatchObject({ reason, message });
  });

  it.each([
    {
      name: "names and values of the maximum length",
      labels: [...named, label("k".repeat(12), "v".repeat(11))],
    },
    { name: "any characters in a name", labels: [...named, label("a b/ü", "v")] },
    { name: "the maximum number of labels", labels: [...named, label("a", "v"), label("b", "v")] },
  ])("accepts $name", ({ labels }) => {
    expect(validateLabels(sortLabels(labels), limits)).toBeUndefined();
  });
});

describe("a message about labels", () => {
  it("shortens long values and sets", () => {
    const labels = Array.from({ length: 2000 }, (_, index) => label(`l${index}`, "v".repeat(3000)));
    const { message } = validateLabels(sortLabels(labels), limits)!;
    expect(message.length).toBeLessThan(10_000);
    expect(message).toContain(`… (3000 characters)", … and 1992 more}' has 2000 label names; limit 4`);
  });
});

describe("sanitizeLabels", () => {
  it.each([
    { name: "dots become underscores", labels: [label("a.b", "1")], want: [label("a_b", "1")] },
    {
      name: "labels that become equal are merged",
      labels: [label("a.b", "1"), label("a_b", "1")],
      want: [label("a_b", "1")],
    },
    {
      name: "two values for one name are rejected",
      labels: [label("a.b", "1"), label("a_b", "2")],
      want: {
        reason: "duplicate_label_names",
        message: `profile with labels '{a.b="1", a_b="2"}' has duplicate label name 'a_b' after dots in label names were replaced by underscores; rename one of the labels`,
      },
    },
    {
      name: "other characters are rejected",
      labels: [label("a-b", "1")],
      want: {
        reason: "invalid_labels",
        message: `invalid labels '{a-b="1"}': invalid label name 'a-b': only letters, digits, '_' and '.' are allowed, and the first character must not be a digit`,
      },
    },
  ])("$name", ({ labels, want }) => {
    expect(sanitizeLabels(labels)).toMatchObject(want);
  });
});

describe("reduceSessionId", () => {
  const session = (value: string): Label[] => [label("__session_id__", value), ...named];

  it.each([
    { name: "a limit of 0 removes the label", id: "0100000000000000", max: 0, want: [] },
    { name: "the bytes are little-endian", id: "0700000000000000", max: 5, want: ["0200000000000000"] },
    { name: "the number is unsigned", id: "ffffffffffffffff", max: 10, want: ["0500000000000000"] },
    { name: "an invalid id is removed", id: "xyz", max: 5, want: [] },
  ])("$name", ({ id, max, want }) => {
    const reduced = reduceSessionId(session(id), max);
    expect(reduced.filter(({ name }) => name === "__session_id__").map(({ value }) => value)).toEqual(want);
    expect(reduced.filter(({ name }) => name !== "__session_id__")).toEqual(named);
  });

  it("does not change label sets without a session id", () => {
    expect(reduceSessionId(named, 0)).toBe(named);
  });
});

const tightLimits = { maxLabelNamesPerSeries: 5, maxLabelNameLengthBytes: 6, maxLabelValueLengthBytes: 7 };
const fixed = new Set(["__name__", "service_name"]);
const own: Labels = [
  { name: "__name__", value: "cpu" },
  { name: "service_name", value: "shop" },
];
const text = (maxLength: number): fc.Arbitrary<string> =>
  fc.string({ unit: fc.constantFrom("a", "b", ".", "_", "-", "ü", "€", "𠀀", "\ud800"), maxLength });
const labels = fc.array(fc.record({ name: text(8), value: text(9) }), { maxLength: 8 });

describe("fitLabels", () => {
  it.each([{ isSanitized: false }, { isSanitized: true }])(
    "makes any labels valid and does not change valid ones: isSanitized=$isSanitized",
    ({ isSanitized }) => {
      const ownLimits = { ...tightLimits, maxLabelNameLengthBytes: 12 };
      fc.assert(
        fc.property(labels, (others) => {
          const set = labelSet([...own, ...others]);
          const fitted = fitLabels(set, { fixed, limits: ownLimits, isSanitized });
          expect(validateLabels(fitted.labels, ownLimits)).toBeUndefined();
          expect(isSanitized && isLabelViolation(sanitizeLabels(fitted.labels))).toBe(false);
          expect(fitted.labels).toEqual(expect.arrayContaining([...own]));
          expect(fitted.labels.length + fitted.droppedCount).toBe(set.length);
          const again = fitLabels(fitted.labels, { fixed, limits: ownLimits, isSanitized });
          expect(again).toEqual({ labels: fitted.labels, truncatedCount: 0, droppedCount: 0 });
        }),
      );
    },
  );

  it("does not change fixed labels, even invalid ones", () => {
    const set = [{ name: "service_name", value: "much too long" }];
    expect(fitLabels(set, { fixed, limits: tightLimits, isSanitized: false }).labels).toEqual(set);
  });
});
