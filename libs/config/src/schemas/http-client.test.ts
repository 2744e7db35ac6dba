import { describe, expect, it } from "@jest/globals";

import { defaultsOf, defineSettings } from "../setting.ts";
import { httpClientFields, httpClientOptions } from "./http-client.ts";

const defaults = defaultsOf(defineSettings("Rules", httpClientFields("rules", "Prometheus")));

describe("httpClientOptions", () => {
  it.each([
    { values: {}, want: {} },
    { values: { bearerToken: "abc\n" }, want: { authorization: "Bearer abc" } },
    {
      values: { basicAuthUsername: "me", basicAuthPassword: "a:b" },
      want: { authorization: "Basic bWU6YTpi" },
    },
    { values: { headers: "X-Key=YQ==, Accept=a/b, c/d" }, want: { "x-key": "YQ==", accept: "a/b, c/d" } },
  ])("turns $values into headers", async ({ values, want }) => {
    expect((await httpClientOptions("rules", { ...defaults, ...values })).headers).toEqual(want);
  });

  it.each([
    { name: "is missing", caFile: `${import.meta.filename}.missing` },
    { name: "holds no certificate", caFile: import.meta.filename },
  ])("names the flag if the CA file $name", async ({ caFile }) => {
    await expect(httpClientOptions("rules", { ...defaults, caFile })).rejects.toThrow("-rules.ca-file");
  });
});
