import { expect, it } from "@jest/globals";

import { readRejection } from "./rejection.ts";

it.each([
  [404, "404 page not found\n", /^HTTP status 404: 404 page not found; check --url/u],
  [404, '{"code":"not_found","message":"no such rule"}', /^not_found: no such rule$/u],
  [502, "Bad Gateway", /^HTTP status 502: Bad Gateway$/u],
])("advises checking the address only if the path is unknown: %i %j", (status, body, want) => {
  expect(readRejection(status, body).message).toMatch(want);
});
