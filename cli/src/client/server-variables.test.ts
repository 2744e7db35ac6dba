import { expect, it } from "@jest/globals";

import { serverVariables } from "./server-variables.ts";

const [A, B] = ["https://a.example.com", "https://b.example.com"];
const OLD = { PROFILECLI_URL: B, PROFILECLI_TOKEN: "old" };

it.each([
  { env: OLD, want: "old" },
  { env: { ...OLD, HEARTH_URL: A, HEARTH_TOKEN: "" }, want: "" },
  { env: { ...OLD, HEARTH_URL: A, HEARTH_TOKEN: "new" }, want: "new" },
  { env: { ...OLD, HEARTH_URL: A, HEARTH_TOKEN: "new" }, url: `${B}:443/`, want: "old" },
  { env: OLD, url: A, want: "" },
  { env: OLD, url: "http://b.example.com", want: "" },
  { env: OLD, url: `${B}/other`, want: "" },
  { env: { PROFILECLI_TOKEN: "old", HEARTH_URL: A }, want: "" },
  { env: { PROFILECLI_URL: B, HEARTH_TOKEN: "new" }, want: "" },
  { env: { HEARTH_URL: A, HEARTH_TOKEN: "new" }, url: B, want: "" },
  { env: { HEARTH_TOKEN: "new" }, url: B, want: "new" },
  { env: { HEARTH_TOKEN: "new" }, want: "new" },
])("with $env and --url $url, the token is $want", ({ env, url, want }) => {
  const { token, skippedTokenVariable } = serverVariables(url, env);
  expect([token, skippedTokenVariable !== undefined]).toEqual([want, want === ""]);
});
