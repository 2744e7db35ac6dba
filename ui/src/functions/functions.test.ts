import { groupByFile, listRows } from "@hearth/reports/text/source-listing";
import { describe, expect, it } from "@jest/globals";
import { formatAddress, parseAddress, type Address, type Params } from "@hearth/reports/text/address";
import { reportsOnlyFirstLine } from "@hearth/reports/text/verdicts";
import fc from "fast-check";

import { translatePyroscopeLink, translateSpanLink } from "../address/external-links.ts";
import { levelsOn, topSeries } from "../chart/function-history.ts";
import { meanWithin } from "../chart/series.ts";
import { causesIn, listCallees, type EvaluatedEvent } from "../lines/callees.ts";
import { distinguishingLabel, spanParts } from "../samples/listed-profiles.ts";
import { parseSpanId, withPastedId } from "../selection/sample-ids.ts";
import { selectionFields, setStackFilter, stackFilterOf } from "../selection/selection.ts";

const SPAN = "00f067aa0ba902b7";
const TRACE = "4bf92f3577b34da6a3ce929d0e0e4736";
const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";

function addressOf(link: string): Address {
  const [path = "", search = ""] = link.replace("./", "").split("?");
  return parseAddress(path, search);
}

describe("stack filters", () => {
  const through = (params: Params): Address => addressOf(formatAddress("service", params));

  it("survive the URL, and the last choice for a function wins", () => {
    const name = fc.constantFrom("main", "std::map<a, b>::at", "a&b=c", "(anonymous) x.js", "50%");
    const step = fc.tuple(name, fc.constantFrom("with" as const, "without" as const, undefined));
    fc.assert(
      fc.property(fc.array(step), (steps) => {
        const address = steps.reduce(
          (last, [each, kind]) => through(setStackFilter(last, each, kind)),
          through({}),
        );
        const chosen = (kind: string): string[] =>
          [...new Map(steps)].flatMap(([each, last]) => (last === kind ? each : [])).sort();
        const filter = stackFilterOf(address);
        expect(filter?.withFunctions.toSorted() ?? []).toEqual(chosen("with"));
        expect(filter?.withoutFunctions.toSorted() ?? []).toEqual(chosen("without"));
        expect(filter === undefined).toBe(chosen("with").length + chosen("without").length === 0);
      }),
    );
  });
});

describe("span and trace IDs", () => {
  it.each([
    [SPAN, "span_id", SPAN],
    [` ${TRACE.toUpperCase()}\n`, "trace_id", TRACE],
    [`0x${SPAN}`, "span_id", SPAN],
    [`{span_id="${SPAN}"}`, "span_id", SPAN],
    [`traceID=${TRACE}`, "trace_id", TRACE],
    [`00-${TRACE}-${SPAN}-01`, "trace_id", TRACE],
  ])("%j is recognized", (text, name, value) => {
    expect(parseSpanId(text)).toEqual({ name, operator: "=", value });
  });

  it.each(["", "checkout", SPAN.slice(1), `${SPAN}0`, `pod="${SPAN}"`])("%j is not an ID", (text) => {
    expect(parseSpanId(text)).toBeUndefined();
  });

  it.each([
    [SPAN, `span_id="${SPAN}"`],
    [`pod="a"${SPAN}`, `pod="a",span_id="${SPAN}"`],
    [`span_id="${SPAN}", ${TRACE}`, `trace_id="${TRACE}"`],
    [`commit="${SPAN}"`, `commit="${SPAN}"`],
    [`commit=${SPAN}`, `commit=${SPAN}`],
  ])("the filter field turns %j into %j", (text, want) => {
    expect(withPastedId(text)).toBe(want);
  });

  it.each([
    [`?span_id=${SPAN}&from=now-1h`, { from: "now-1h", find: SPAN }],
    [`service?trace_id=${TRACE}`, { find: TRACE }],
    [`service?q=span_id="${SPAN}"`, { find: SPAN }],
    [`service?service=a&q=pod="b"&span_id=${SPAN}`, { service: "a", q: `pod="b",span_id="${SPAN}"` }],
    [`service?service=a&q=span_id="${SPAN}"`, undefined],
    ["?find=cart", undefined],
  ])("the link %s leads to %j", (link, want) => {
    const translated = translateSpanLink(addressOf(link));
    expect(translated && addressOf(translated).params).toEqual(want);
  });

  it("a Pyroscope link without a service searches for its span", () => {
    expect(translatePyroscopeLink("", addressOf(`?query={span_id="${SPAN}"}`))).toBe(`./?find=${SPAN}`);
  });

  it("are not sent to Pyroscope's APIs as labels", () => {
    const selector = `{pod="a",span_id="${SPAN}",profile_id="p"}`;
    expect(selectionFields({ typeId: CPU, selector, fromMs: 0, toMs: 10 })).toMatchObject({
      labelSelector: '{pod="a"}',
      profileIdSelector: ["p"],
    });
  });
});

describe("listed profiles", () => {
  it("are told apart by the label with the most values", () => {
    const profiles = ["a", "b", "c"].map((pod) => ({
      labels: { env: "prod", pod, zone: pod === "a" ? "1" : "2" },
    }));
    expect(distinguishingLabel(profiles)).toBe("pod");
    expect(distinguishingLabel(profiles.slice(0, 1))).toBe("");
  });

  it("are summed by service and type, with CPU first", () => {
    const profile = (profileTypeId: string, service_name: string, timeMs: number, value: number) => ({
      profileTypeId,
      timeMs,
      value,
      labels: { service_name },
    });
    const parts = spanParts([
      profile("wall:wall:nanoseconds", "a", 1, 99),
      profile(CPU, "a", 2, 4),
      profile(CPU, "b", 7, 3),
      profile(CPU, "b", 5, 2),
    ]);
    expect(parts.map(({ service, total, firstMs, lastMs }) => [service, total, firstMs, lastMs])).toEqual([
      ["b", 5, 5, 7],
      ["a", 4, 2, 2],
      ["a", 99, 1, 1],
    ]);
  });
});

describe("a history", () => {
  const grid = { startMs: 20, stepMs: 10, stepCount: 3 };

  it.each([
    { startMs: 20, want: [1, NaN, 0] },
    { startMs: 10, want: [NaN, 0, NaN] },
    { startMs: 30, want: [NaN, 1, NaN] },
  ])("that starts at $startMs keeps its times and its gaps", ({ startMs, want }) => {
    expect(levelsOn(grid, { startMs }, [1, -1, 0])).toEqual(want);
  });

  it("of top functions adds up to the total", () => {
    const functions = [{ name: "shop/a.F", points: [1, -1, 2] }];
    const series = (totalPoints: number[]) =>
      topSeries(grid, { startMs: 20, functions, totalPoints }).map(({ name, levels }) => [name, levels]);
    expect(series([4, -1, 2])).toEqual([
      ["a.F", [1, NaN, 2]],
      ["Others", [3, NaN, 0]],
    ]);
    expect(series([1, -1, 2])).toHaveLength(1);
  });

  it.each([
    [undefined, 3],
    [{ fromMs: 0, toMs: 30 }, 1],
    [{ fromMs: 35, toMs: 45 }, 5],
    [{ fromMs: 0, toMs: 5 }, NaN],
  ])("has a mean within %j that ignores gaps", (range, want) => {
    expect(meanWithin(grid, [1, NaN, 5], range)).toBe(want);
  });
});

describe("the listing of lines", () => {
  const sourceOf = (count: number): string =>
    Array.from({ length: count }, (_, index) => `line ${index + 1}\r\n`).join("");

  it("shows every cost once, in order, beside the text of its own line", () => {
    fc.assert(
      fc.property(
        fc.uniqueArray(fc.nat(80)),
        fc.integer({ min: 1, max: 60 }),
        fc.boolean(),
        (lines, count, showsBody) => {
          const rows = listRows(
            lines.map((line) => ({ line, total: 1 })),
            sourceOf(count),
            showsBody,
          );
          expect(rows.flatMap(({ line, cost }) => (cost ? line : []))).toEqual(
            lines.toSorted((a, b) => a - b),
          );
          expect(rows.map(({ text }) => text)).toEqual(
            rows.map(({ line }) => (line > 0 && line <= count ? `line ${line}` : undefined)),
          );
          expect(rows.map(({ followsGap }) => followsGap)).toEqual(
            rows.map(({ line }, index) => index > 0 && rows[index - 1]!.line !== line - 1),
          );
        },
      ),
    );
  });

  it.each([
    { name: "only the costs without a source", source: undefined, showsBody: false, want: [20, 20] },
    { name: "the lines around a cost", source: sourceOf(99), showsBody: false, want: [15, 25] },
    { name: "the body below a first line", source: sourceOf(99), showsBody: true, want: [15, 45] },
  ])("has $name", ({ source, showsBody, want }) => {
    const rows = listRows([{ line: 20 }], source, showsBody);
    expect([rows[0]?.line, rows.at(-1)?.line]).toEqual(want);
  });

  it("starts with the most costly file", () => {
    const costs = [
      { file: "a", total: 3 },
      { file: "b", total: 2 },
      { file: "b", total: 2 },
    ];
    expect(groupByFile(costs).map(({ file }) => file)).toEqual(["b", "a"]);
  });

  it.each([
    ["shop/promo.(*Rule).Matches", false],
    ["/app/shop/orders.py:price", false],
    ["./lib/orders.js:price", true],
    ["node:internal/timers:listOnTimeout", true],
  ])("of %s has only its first line: %s", (name, want) => {
    expect(reportsOnlyFirstLine(name)).toBe(want);
  });
});

describe("the calls of a line", () => {
  const cause = { functionName: "validate", callee: "compile", file: "", line: 9 };
  const eventOf = (verdict: string, version?: string): EvaluatedEvent =>
    ({ finding: { verdict, causes: [cause] }, release: version && { version } }) as unknown as EvaluatedEvent;
  const version = { version: "2", profileTotal: 10_000 };
  const callees = Object.entries({ parse: 1700, compile: 1500, rare: 20, stray: 2 }).map(([name, total]) => ({
    name,
    total,
  }));

  it.each([
    { name: "its own release", event: eventOf("slower", "2"), line: 9, want: ["compile", true] },
    { name: "a change without a release", event: eventOf("slower"), line: 9, want: ["compile", true] },
    { name: "another release", event: eventOf("slower", "1"), line: 9, want: ["parse", false] },
    { name: "a gain", event: eventOf("faster", "2"), line: 9, want: ["parse", false] },
    { name: "another line", event: eventOf("slower", "2"), line: 10, want: ["parse", false] },
  ])("start with $want.0 if the finding is about $name", ({ event, line, want }) => {
    const causes = causesIn([event], "validate", version);
    const [first] = listCallees({ line, total: 3300, callees }, { version, previous: undefined, causes });
    expect([first?.name, first?.isCause]).toEqual(want);
  });

  it("are new only if they are large, and the previous version had them on no line", () => {
    const previous = { lines: [{ line: 4, callees: [{ name: "parse" }] }] };
    const listed = listCallees({ line: 9, total: 3300, callees }, { version, previous, causes: [] });
    expect(listed.filter(({ isNew }) => isNew).map(({ name }) => name)).toEqual(["compile"]);
  });

  it.each([
    { total: 210, want: 0 },
    { total: 3, want: 1 },
  ])("have $want tiny call if the line has $total samples", ({ total, want }) => {
    const cost = { total, callees: callees.slice(-1) };
    expect(listCallees(cost, { version, previous: undefined, causes: [] })).toHaveLength(want);
  });
});
