import { ID_LABELS, parseFilters } from "@hearth/reports/text/filters";
import { expect, it } from "@jest/globals";

import { findId, labelFilters, withoutIds } from "./sample-ids.ts";

it.each([
  ['span_id="00f067aa0ba902b7"', true],
  ['span_id!="00f067aa0ba902b7"', false],
  ['trace_id=~"00f0.*"', false],
  ['profile_id=""', false],
])("whether %s selects by ID, as the server sees it: %s", (text, isId) => {
  const { filters } = parseFilters(text);
  expect(findId(filters, ID_LABELS) !== undefined).toBe(isId);
  expect(labelFilters(filters)).toEqual(isId ? [] : filters);
  expect(withoutIds({ selector: `{${text}}` }).selector).toBe(isId ? "{}" : `{${text}}`);
});
