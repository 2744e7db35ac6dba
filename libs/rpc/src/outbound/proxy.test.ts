import { describe, expect, it } from "@jest/globals";

import { proxyFor } from "./proxy.ts";

describe("proxyFor", () => {
  it.each([
    ["https://a", {}, undefined],
    ["https://a", { HTTPS_PROXY: "http://s", HTTP_PROXY: "http://p" }, "http://s/"],
    ["https://a", { HTTP_PROXY: "p:3128" }, "http://p:3128/"],
    ["http://a", { HTTPS_PROXY: "http://s" }, undefined],
    ["http://a", { HTTP_PROXY: "http://p", http_proxy: "http://lower" }, "http://lower/"],
  ])("reaches %s with %j through %s", (url, env, want) => {
    expect(proxyFor(new URL(url), env)).toBe(want);
  });

  it.each([
    ["localhost", "", "directly"],
    ["127.0.0.2:1", "", "directly"],
    ["[::1]", "", "directly"],
    ["127.example.com", "", "by proxy"],
    ["a.com", "b.com, *", "directly"],
    ["a.com", ".A.com", "directly"],
    ["b.a.com:1", "*.a.com", "directly"],
    ["ba.com", "a.com", "by proxy"],
    ["a.com", "a.com:443", "directly"],
    ["a.com:1", "a.com:443", "by proxy"],
    ["10.1.2.3:6060", "10.0.0.0/8", "directly"],
    ["10.1.2.3:6060", "10.1.2.3:6060", "directly"],
    ["11.1.2.3", "10.0.0.0/8,10.0.0.0/,10.0.0.0/99,11.1.2.4", "by proxy"],
    ["a.com", "0.0.0.0/0", "by proxy"],
    ["[fd00::1]", "fd00::/8", "directly"],
    ["[fd00::1]", "[fd00::1]", "directly"],
  ])("reaches %s with NO_PROXY=%s %s", (host, NO_PROXY, want) => {
    expect(
      proxyFor(new URL(`https://${host}`), { HTTPS_PROXY: "p", NO_PROXY }) ? "by proxy" : "directly",
    ).toBe(want);
  });

  it("names a malformed variable, but not the password in it", () => {
    expect(() => proxyFor(new URL("http://a"), { HTTP_PROXY: "http://me:secret@" })).toThrow(
      /^HTTP_PROXY(?!.*secret)/u,
    );
  });
});
