import { expect, it } from "@jest/globals";

import { renderOperatorPage } from "./page.ts";

it("an operator page's data cannot break out of its attribute", () => {
  const page = { type: "forbidden", reason: `"><script>'&#34;`, signInUrl: "sign-in" } as const;
  const [, attribute = ""] = /<body data-page="([^"<>]*)"><noscript>/u.exec(renderOperatorPage(page, "./"))!;
  const json = attribute.replaceAll(/&#(\d+);/gu, (_, code: string) => String.fromCodePoint(Number(code)));
  expect(JSON.parse(json)).toEqual(page);
});
