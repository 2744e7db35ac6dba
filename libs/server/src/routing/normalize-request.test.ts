import { describe, expect, it } from "@jest/globals";

import { dropOverlongTimeouts, requestPath } from "./normalize-request.ts";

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

describe("dropOverlongTimeouts", () => {
  it.each([
    { name: "grpc-timeout", value: "99999999H", isKept: false },
    { name: "grpc-timeout", value: "596H", isKept: true },
    { name: "grpc-timeout", value: "597H", isKept: false },
    { name: "grpc-timeout", value: "99999999S", isKept: false },
    { name: "grpc-timeout", value: "99999999m", isKept: true },
    { name: "grpc-timeout", value: "99999999u", isKept: true },
    { name: "grpc-timeout", value: "99999999n", isKept: true },
    { name: "grpc-timeout", value: "soon", isKept: true },
    { name: "connect-timeout-ms", value: "2147483647", isKept: true },
    { name: "connect-timeout-ms", value: "2147483648", isKept: false },
    { name: "connect-timeout-ms", value: "99999999999999", isKept: true },
  ])("$name: $value, kept: $isKept", ({ name, value, isKept }) => {
    const headers = { [name]: value, "x-scope-orgid": "acme" };
    dropOverlongTimeouts(headers);
    expect(headers).toEqual({ ...(isKept ? { [name]: value } : {}), "x-scope-orgid": "acme" });
  });
});
