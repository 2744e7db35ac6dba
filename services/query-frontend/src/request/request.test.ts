import { defaultsOf } from "@hearth/config";
import { limitsSettings } from "@hearth/limits";
import { describe, expect, it } from "@jest/globals";
import { create } from "@bufbuild/protobuf";
import { InvalidArgumentError } from "@hearth/errors";
import { MatchType } from "@hearth/proto/hearth/metastore/v1";
import { StackTraceSelectorSchema } from "@hearth/proto/types/v1";
import { HOUR_MS } from "@hearth/runtime/time-units";

import { END_MS, noLimits, NOW_MS, START_MS } from "../../test/fakes.ts";
import { checkPointCount, durationText, queriedRange, queriedStepMs } from "./time-range.ts";
import { sampleSelector } from "./sample-selector.ts";
import { labelMatchers, profileSelection, profileSelectionOfQuery } from "./selectors.ts";
import { QueryWarnings } from "../query-context.ts";

describe("queriedRange", () => {
  const range = { start: BigInt(START_MS), end: BigInt(END_MS) };
  const whole = { startMs: START_MS, endMs: END_MS };

  it.each([
    { name: "no limits", limits: {}, times: range, want: whole },
    {
      name: "a range with equal start and end",
      limits: {},
      times: { start: 5n, end: 5n },
      want: { startMs: 5, endMs: 5 },
    },
    {
      name: "a start that is too old is moved forward",
      limits: { maxQueryLookbackMs: HOUR_MS - 60_000 },
      times: range,
      want: { startMs: START_MS + 60_000, endMs: END_MS },
    },
    { name: "an end that is too old", limits: { maxQueryLookbackMs: 1 }, times: range, want: undefined },
    {
      name: "the largest possible range",
      limits: {},
      times: { start: -(2n ** 63n), end: 2n ** 63n - 1n },
      want: { startMs: -Number.MAX_SAFE_INTEGER, endMs: Number.MAX_SAFE_INTEGER },
    },
    { name: "the maximum length", limits: { maxQueryLengthMs: 600_000 }, times: range, want: whole },
    {
      name: "the length is checked after the start is moved",
      limits: { maxQueryLookbackMs: HOUR_MS - 60_000, maxQueryLengthMs: 540_000 },
      times: range,
      want: { startMs: START_MS + 60_000, endMs: END_MS },
    },
  ])("$name", ({ limits, times, want }) => {
    expect(queriedRange(times, { ...noLimits, ...limits }, NOW_MS, new QueryWarnings())).toEqual(want);
  });

  it.each([
    { name: "all of the range", maxQueryLookbackMs: 1, warns: true },
    { name: "a part of the range", maxQueryLookbackMs: HOUR_MS - 300_000, warns: true },
    { name: "only the request's time in transit", maxQueryLookbackMs: HOUR_MS - 500, warns: false },
    { name: "nothing", maxQueryLookbackMs: 0, warns: false },
  ])("a lookback that hides $name warns: $warns", ({ maxQueryLookbackMs, warns }) => {
    const warnings = new QueryWarnings();
    queriedRange(range, { ...noLimits, maxQueryLookbackMs }, NOW_MS, warnings);
    expect((warnings.header ?? "").includes("max_query_lookback")).toBe(warns);
  });

  it("accepts a range of any age by default", () => {
    const nextYearMs = NOW_MS + 365 * 24 * HOUR_MS;
    expect(queriedRange(range, defaultsOf(limitsSettings), nextYearMs, new QueryWarnings())).toEqual(whole);
  });

  it.each([
    {
      name: "a missing start",
      times: { start: 0n, end: 5n },
      want: "missing time range in the query: set start, in Unix milliseconds",
    },
    {
      name: "a missing end",
      times: { start: 5n, end: 0n },
      want: "missing time range in the query: set end,",
    },
    {
      name: "a missing range, with an example",
      times: { start: 0n, end: 0n },
      want: `{"start": "${NOW_MS - HOUR_MS}", "end": "${NOW_MS}"}`,
    },
    { name: "a reversed range", times: { start: 6n, end: 5n }, want: "is after end time: start=6 end=5" },
    {
      name: "a range that is too long",
      times: { start: 1n, end: BigInt(168 * HOUR_MS + 1) },
      want: "it is 7d long, and the limit is 1d. Query a shorter range, or raise max_query_length",
    },
  ])("rejects $name", ({ times, want }) => {
    const limits = { ...noLimits, maxQueryLengthMs: 24 * HOUR_MS };
    expect(() => queriedRange(times, limits, NOW_MS, new QueryWarnings())).toThrow(want);
  });
});

describe("durationText", () => {
  it.each([
    { ms: 0, want: "0s" },
    { ms: 1500, want: "1s500ms" },
    { ms: 90_000, want: "1m30s" },
    { ms: 36 * HOUR_MS, want: "1d12h" },
    { ms: 24 * 7 * HOUR_MS, want: "7d" },
  ])("$want", ({ ms, want }) => {
    expect(durationText(ms)).toBe(want);
  });
});

describe("sampleSelector", () => {
  it("parses ids from hex and call sites from the root", () => {
    const selector = sampleSelector({
      spanSelector: ["00112233445566FF"],
      traceIdSelector: ["0af7651916cd43dd8448eb211c80319c"],
      profileIdSelector: [
        "f27ab970-29c1-4aec-bba7-e80fd501597f",
        "urn:uuid:f27ab97029c14aecbba7e80fd501597f",
      ],
      stackTraceSelector: create(StackTraceSelectorSchema, {
        callSite: [{ name: "main" }, { name: "handle" }],
      }),
    });
    const profileId = Buffer.from("f27ab97029c14aecbba7e80fd501597f", "hex");
    expect(selector).toEqual({
      spanIds: [Uint8Array.of(0x00, 0x11, 0x22, 0x33, 0x44, 0x55, 0x66, 0xff)],
      traceIds: [Uint8Array.from(Buffer.from("0af7651916cd43dd8448eb211c80319c", "hex"))],
      profileIds: [Uint8Array.from(profileId), Uint8Array.from(profileId)],
      callSite: ["main", "handle"],
    });
  });

  it.each([
    {
      name: "a short span id",
      requested: { spanSelector: ["0011"] },
      want: 'invalid span id length: "0011"',
    },
    {
      name: "a span id that is not hex",
      requested: { spanSelector: ["001122334455667g"] },
      want: "invalid span id",
    },
    { name: "a short trace id", requested: { traceIdSelector: ["00"] }, want: "invalid trace id length" },
    {
      name: "a profile id that is not a UUID",
      requested: { profileIdSelector: ["x"] },
      want: "invalid profile id",
    },
  ])("rejects $name", ({ requested, want }) => {
    expect(() => sampleSelector(requested)).toThrow(want);
    expect(() => sampleSelector(requested)).toThrow(InvalidArgumentError);
  });
});

describe("queriedStepMs", () => {
  it.each([
    { step: 15, want: 15_000 },
    { step: 0.001, want: 1 },
    { step: 0.0019, want: 1 },
    { step: 2.5, want: 2500 },
    { step: 0.29, want: 290 },
  ])("$step s", ({ step, want }) => {
    expect(queriedStepMs(step)).toBe(want);
  });

  it.each([0, -15, 0.0009, Number.NaN, Infinity, -Infinity])("rejects %p", (step) => {
    expect(() => queriedStepMs(step)).toThrow("step must be >= 1ms");
  });

  it("limits the number of points", () => {
    expect(() => checkPointCount({ startMs: 0, endMs: 99 }, 1, 100)).not.toThrow();
    expect(() => checkPointCount({ startMs: 0, endMs: 100 }, 1, 100)).toThrow(InvalidArgumentError);
  });
});

describe("selectors", () => {
  const cpu = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
  const typeMatcher = { name: "__profile_type__", value: cpu, type: MatchType.EQUAL };

  it("adds the profile type to the matchers, without its optional sixth part", () => {
    expect(profileSelection(`${cpu}:delta`, '{a="b",c!="d",e=~"f",g!~"h"}').matchers).toEqual([
      { name: "a", value: "b", type: MatchType.EQUAL },
      { name: "c", value: "d", type: MatchType.NOT_EQUAL },
      { name: "e", value: "f", type: MatchType.REGEX },
      { name: "g", value: "h", type: MatchType.NOT_REGEX },
      typeMatcher,
    ]);
  });

  it.each([`${cpu}{a="b"}`, `{__name__="${cpu}",a="b"}`])("parses the query %p", (query) => {
    const { profileType, matchers } = profileSelectionOfQuery(query);
    expect(profileType.sampleType).toBe("cpu");
    expect(matchers).toEqual([{ name: "a", value: "b", type: MatchType.EQUAL }, typeMatcher]);
  });

  it("accepts a query with a profile type as a selector", () => {
    expect(profileSelection(cpu, `${cpu}{a="b"}`).matchers).toEqual([
      { name: "a", value: "b", type: MatchType.EQUAL },
      typeMatcher,
      typeMatcher,
    ]);
  });

  it("names the missing parameter", () => {
    expect(() => profileSelectionOfQuery("", "leftQuery")).toThrow('"leftQuery" is required');
  });

  it.each([
    { query: "", want: '"query" is required' },
    { query: '{a="b"}', want: '"query" must contain a profile-type selection' },
    { query: "{", want: 'failed to parse "query"' },
    { query: 'cpu{a="b"}', want: "profile-type selection must be of the form" },
  ])("rejects the query $query", ({ query, want }) => {
    expect(() => profileSelectionOfQuery(query)).toThrow(want);
  });

  it("combines several selectors, and recognizes profile type ids", () => {
    expect(labelMatchers([`${cpu}{}`, '{a="b"}', "process_cpu{}"], "bad")).toEqual([
      typeMatcher,
      { name: "a", value: "b", type: MatchType.EQUAL },
      { name: "__name__", value: "process_cpu", type: MatchType.EQUAL },
    ]);
  });

  it("names the selector that it cannot parse", () => {
    expect(() => labelMatchers(["{}", '{pod=~"*"}'], "failed")).toThrow(
      'failed "{pod=~\\"*\\"}": 1:2: parse error',
    );
  });
});
