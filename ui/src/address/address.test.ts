import { HOUR_MS } from "@hearth/runtime/time-units";
import { anyCodePoint } from "@hearth/testing/any-code-point";
import { describe, expect, it } from "@jest/globals";
import { formatAddress, parseAddress } from "@hearth/reports/text/address";
import { addFilter, equals, formatFilters, parseFilters } from "@hearth/reports/text/filters";
import {
  defaultFrom,
  parseTime,
  parseWindow,
  presetRanges,
  rangeProblem,
  shiftRange,
} from "@hearth/reports/text/time-range";
import fc from "fast-check";

import { translatePyroscopeLink, translateSpanLink } from "./external-links.ts";
import { currentAddress, linkTo } from "./router.ts";
import { editableTime } from "../controls/edited-time.ts";

const NOW_MS = new Date(2026, 1, 10, 19).getTime();
const LIMITS = { maxQueryLengthMs: 24 * HOUR_MS, maxQueryLookbackMs: 168 * HOUR_MS };
const anyText = fc.oneof(fc.string({ minLength: 1 }), fc.string({ minLength: 1, unit: anyCodePoint }));

describe("URLs", () => {
  it("preserve any value, and omit empty ones", () => {
    fc.assert(
      fc.property(anyText, (service) => {
        const { search } = new URL(formatAddress("service", { service, q: "" }), "http://host/");
        expect(parseAddress("service", search).params).toEqual({ service });
      }),
    );
  });

  it.each([
    [
      "",
      'query=a:b{service_name="x",pod="p"}&from=now-1h&until=now',
      './service?service=x&type=a:b&q=pod="p"&from=now-1h&to=now',
    ],
    ["explore", "from=1700000000000000000", "./?from=1700000000000000000"],
    [
      "comparison-diff",
      'leftQuery=t{service_name="x",v="1"}&rightQuery=t{service_name="x"}&leftFrom=now-2h',
      './compare?service=x&type=t&a=v="1"&afrom=now-2h',
    ],
    ["", "from=now-1h", "unchanged"],
  ])("Pyroscope's /%s?%s opens %s", (path, search, want) => {
    expect(decodeURIComponent(translatePyroscopeLink(path, parseAddress(path, search)) ?? "unchanged")).toBe(
      want,
    );
  });

  it.each([
    ["explore", 'query=t{service_name="x"}'],
    ["explore", "query=t{}"],
    ["comparison", 'query=t{service_name="x"}'],
    ["", "span_id=00f067aa0ba902b7"],
    ["", "span_id=00f067aa0ba902b7&service=x"],
  ])("keep their tenant when /%s?%s is translated", (path, search) => {
    const address = parseAddress(path, `${search}&tenant=acme`);
    expect(translatePyroscopeLink(path, address) ?? translateSpanLink(address)).toContain("tenant=acme");
  });

  it("keep their tenant and time range from view to view", () => {
    const before = currentAddress.value;
    currentAddress.set(parseAddress("service", "service=x&from=now-1h&tenant=acme"));
    const link = linkTo("functions");
    currentAddress.set(before);
    expect(link).toBe("./functions?from=now-1h&tenant=acme");
  });

  it.each([
    ["20-30", { fromMs: 20_000, toMs: 30_000 }],
    ["0-99", { fromMs: 10_000, toMs: 50_000 }],
    ["60-70", undefined],
    ["30-20", undefined],
    ["x", undefined],
  ])("the window %s is limited to the time range", (text, want) => {
    expect(parseWindow(text, { fromMs: 10_000, toMs: 50_000 })).toEqual(want);
  });
});

describe("filters", () => {
  it("survive formatting and parsing", () => {
    const filter = fc.record({
      name: anyText,
      operator: fc.constantFrom("=", "!=", "=~", "!~"),
      value: anyText,
    });
    fc.assert(
      fc.property(fc.array(filter), (filters) => {
        expect(parseFilters(formatFilters(filters))).toEqual({ filters });
      }),
    );
  });

  it.each([
    ["region", 6],
    ["region = eu", 9],
    ['a="1" b="2"', 6],
    ['a="1",="2"', 6],
    ['a=~"\\d"', 3],
  ])("%s has a syntax error at index %i", (text, index) => {
    expect(parseFilters(text).error?.index).toBe(index);
  });

  it("accumulate exclusions, until one value is chosen", () => {
    const excluded = addFilter(parseFilters('v="1",pod!="a"').filters, {
      name: "pod",
      operator: "!=",
      value: "b",
    });
    expect(formatFilters(excluded)).toBe('v="1",pod!="a",pod!="b"');
    expect(formatFilters(addFilter(excluded, equals("pod", "c")))).toBe('v="1",pod="c"');
  });
});

describe("time ranges", () => {
  it.each([
    ["now-90m", NOW_MS - 1.5 * HOUR_MS],
    ["now-1h30min", NOW_MS - 1.5 * HOUR_MS],
    ["now-500ms", NOW_MS - 500],
    ["1700000000000000000", 1.7e12],
    ["14:30", NOW_MS - 4.5 * HOUR_MS],
    ["2026-02-10", NOW_MS - 19 * HOUR_MS],
    ["2023-11-14T22:13:20Z", 1.7e12],
    ["1700000000", 1.7e12],
    [editableTime("1700000000000"), 1.7e12],
    ["25:00", NaN],
    ["2026-02-30", NaN],
    ["May 5", NaN],
    ["12", NaN],
  ])("parses %s", (text, want) => {
    expect(parseTime(text, NOW_MS)).toBe(want);
  });

  it.each([
    ["soon", "now", "not a valid time"],
    ["now", "now-1h", "after the start"],
    ["now-30d", "now", "max_query_length"],
    ["now-9d", "now-8d", "max_query_lookback"],
  ])("rejects %s to %s", (from, to, reason) => {
    expect(rangeProblem({ from, to }, NOW_MS, LIMITS)?.message).toContain(reason);
  });

  it("offers no preset or default beyond the limit", () => {
    expect(presetRanges(NOW_MS, LIMITS).at(-1)?.from).toBe("now-24h");
    expect(defaultFrom(0, NOW_MS, { ...LIMITS, maxQueryLengthMs: HOUR_MS / 2 })).toBe("now-30m");
  });

  it.each([
    [-5, "now-1m"],
    [0.2, "now-1m"],
    [22.5, "now-23m"],
    [120, "now-2h"],
    [500, "now-3h"],
  ])("fits the default to profiles that began %d minutes ago", (minutes, want) => {
    expect(defaultFrom(NOW_MS - minutes * 60_000, NOW_MS, LIMITS)).toBe(want);
  });

  it("follows the present again instead of moving into the future", () => {
    const range = { fromMs: NOW_MS - 4 * HOUR_MS, toMs: NOW_MS - HOUR_MS };
    expect(shiftRange(range, 1, NOW_MS)).toEqual({ from: "now-3h", to: "now" });
  });
});
