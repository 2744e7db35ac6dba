import { describe, expect, it } from "@jest/globals";
import { redirectToSlash } from "./ui-routes.ts";

describe("redirectToSlash", () => {
  it.each([
    { name: "leaves the root alone", url: "/", want: undefined },
    { name: "leaves a prefix with a slash alone", url: "/profiles/?a=b", want: undefined },
    { name: "adds a missing slash", url: "/profiles", want: "profiles/" },
    { name: "is relative to the last folder", url: "/a/b", want: "b/" },
    { name: "keeps the query", url: "/profiles?a=/b?&c", want: "profiles/?a=/b?&c" },
  ])("$name: $url", ({ url, want }) => {
    expect(redirectToSlash(url)).toBe(want);
    const target = new URL(want ?? url, new URL(url, "http://localhost"));
    expect(new URL("ready", target).pathname).toBe(`${target.pathname}ready`);
  });
});
