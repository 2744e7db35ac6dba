import { parseSelector } from "@hearth/labels";
import { describe, expect, it } from "@jest/globals";

import {
  correctionsOf,
  describeWithSuggestions,
  doubtfulFilters,
  findMistakes,
  type FilterMistake,
  type LabelLookup,
} from "./filter-mistakes.ts";
import { formatFilters, parseFilters } from "./filters.ts";

const SERIES: readonly Record<string, string>[] = [
  { __name__: "cpu", service_name: "cart", region: "eu", pod: "web-1" },
  { __name__: "cpu", service_name: "cart", region: "us", pod: "web-2" },
  { __name__: "cpu", service_name: "ledger", region: "asia" },
];
const SPAN = "00f067aa0ba902b7";

function select(selector: string): Record<string, string>[] {
  const matchers = parseSelector(selector);
  return SERIES.filter((labels) => matchers.every((matcher) => matcher.matches(labels[matcher.name] ?? "")));
}

const lookup: LabelLookup = {
  names: async (selector) => [...new Set(select(selector).flatMap(Object.keys))],
  values: async (selector, name) => [...new Set(select(selector).flatMap((labels) => labels[name] ?? []))],
};

function mistakesIn(text: string, service = "cart"): Promise<FilterMistake[]> {
  return findMistakes(service, doubtfulFilters(parseFilters(text).filters, false), lookup);
}

describe("a misspelled filter", () => {
  it.each([
    ['regoin="eu"', 'there is no label "regoin" today; did you mean "region"?', 'region="eu"'],
    [
      'regoin!="eu"',
      'there is no label "regoin" today, so the filter excludes nothing; did you mean "region"?',
      'region!="eu"',
    ],
    ['pdo!=""', 'there is no label "pdo" today; did you mean "pod"?', 'pod!=""'],
    ['zone="a"', 'there is no label "zone" today; there are "region", "pod"', 'region="a",pod="a"'],
    ['region="ue"', 'the label "region" has no value "ue" today; did you mean "eu"?', 'region="eu"'],
    [
      'region!="EU"',
      'the label "region" has no value "EU" today, so the filter excludes nothing; did you mean "eu"?',
      'region!="eu"',
    ],
    [
      'region="asia"',
      'the label "region" has no value "asia" today; there are "eu", "us"',
      'region="eu",region="us"',
    ],
    [
      'pod=~"web"',
      'the label "pod" has no value that "web" matches in full today; did you mean "web-1" or "web-2"?',
      'pod="web-1",pod="web-2"',
    ],
    [`span_id!="${SPAN}"`, "span_id works only with = and a complete ID, so the filter excludes nothing", ""],
  ])("such as %s is named, with corrections", async (text, message, corrections) => {
    const mistakes = await mistakesIn(text);
    expect(mistakes.map((each) => describeWithSuggestions(each, "today"))).toEqual([message]);
    expect(formatFilters(mistakes.flatMap(correctionsOf))).toBe(corrections);
  });

  it("may name the service, if the selection has none", async () => {
    const mistakes = await mistakesIn('servicename="cart"', "");
    expect(formatFilters(mistakes.flatMap(correctionsOf))).toBe('service_name="cart"');
  });
});

it.each([
  { name: "filters that only contradict each other", text: 'region="eu",pod="web-2"' },
  { name: "exclusions of values that exist", text: 'region!="eu",pod!~"web-.*"' },
  { name: "a filter for a missing label", text: 'pod=""' },
  { name: "a span, which is not a label", text: `span_id="${SPAN}"` },
  { name: "the filters of a service without profiles", text: 'region="eu"', service: "silent" },
])("no mistake is found in $name", async ({ text, service }) => {
  expect(await mistakesIn(text, service)).toEqual([]);
});

it("profiles leave only those filters in doubt that they need not have matched", () => {
  const { filters } = parseFilters('a="1",b=~"1",c!="1",d!~"1",e=""');
  expect(doubtfulFilters(filters, true).map(({ name }) => name)).toEqual(["c", "d", "e"]);
});
