import { describe, expect, it } from "@jest/globals";

import { requestPath } from "./request-path.ts";

describe("requestPath", () => {
  it.each([
    { url: "/ingest?name=a", want: "/ingest?name=a" },
    { url: "//ingest", want: "/ingest" },
    { url: "/hearth///pyroscope//render?from=1", want: "/hearth/pyroscope/render?from=1" },
    { url: "//", want: "/" },
    { url: "/ingest?name=a//b", want: "/ingest?name=a//b" },
    { url: "//ingest?next=http://host//x", want: "/ingest?next=http://host//x" },
    { url: "http://hearth:4040//ingest?name=a", want: "/ingest?name=a" },
    { url: "*", want: "*" },
  ])("converts $url to $want", ({ url, want }) => {
    expect(requestPath(url)).toBe(want);
  });
});
