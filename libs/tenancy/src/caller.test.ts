import type { IncomingHttpHeaders } from "node:http";

import { describe, expect, it } from "@jest/globals";

import { Caller } from "./caller.ts";
import { fairnessKeyOf } from "./tenant-id.ts";

function callerWith(headers: IncomingHttpHeaders, remoteAddress = "127.0.0.1"): Caller {
  return new Caller({ headers, remoteAddress }, { multitenancyEnabled: true });
}

describe("a caller's tenants", () => {
  it("come from the header", () => {
    expect(callerWith({ "x-scope-orgid": "b|a:x" }).requireTenants()).toEqual(["a", "b"]);
  });

  it("ignore the header without multi-tenancy", () => {
    const request = { headers: { "x-scope-orgid": "no/tenant" }, remoteAddress: "" };
    expect(new Caller(request, { multitenancyEnabled: false }).requireTenants()).toEqual(["anonymous"]);
  });

  it.each([
    { name: "missing", headers: {}, want: "no org id: set the header X-Scope-OrgID to the tenant" },
    { name: "invalid", headers: { "x-scope-orgid": "a/b" }, want: "unsupported character" },
  ])("may be $name until a route needs them", ({ headers, want }) => {
    const caller = callerWith(headers);
    expect(caller.tenants).toEqual([]);
    expect(() => caller.requireTenants()).toThrow(want);
  });

  it.each([
    { name: "metadata", one: "evil:1", other: "evil" },
    { name: "repetition", one: "evil|evil", other: "evil" },
    { name: "invented lists", one: "evil|a", other: "b|evil" },
    { name: "invalid names", one: "/1", other: "/2" },
  ])("gain no further share through $name", ({ one, other }) => {
    const share = (header: string): string => fairnessKeyOf(callerWith({ "x-scope-orgid": header }).tenants);
    expect(share(one)).toBe(share(other));
    expect(share(one)).not.toBe(share("neighbor"));
  });
});

describe("a caller", () => {
  it.each([
    { address: "127.0.0.1", headers: { host: "localhost:4040" } },
    { address: "::ffff:127.0.0.1", headers: { host: "127.0.0.1:4040" } },
    { address: "::1", headers: { ":authority": "[::1]:4040" } },
    { address: "127.0.0.1", headers: { host: "LocalHost", "user-agent": "curl" } },
  ])("is local from $address with $headers", ({ address, headers }) => {
    expect(callerWith(headers, address).isLocal).toBe(true);
  });

  it.each<{ address?: string; headers: IncomingHttpHeaders }>([
    { address: "10.0.0.7", headers: { host: "localhost" } },
    { address: "::ffff:10.0.0.7", headers: { host: "localhost" } },
    { address: "", headers: { host: "localhost" } },
    { headers: {} },
    { headers: { host: "hearth:4040" } },
    { headers: { host: "127.0.0.1.evil.example" } },
    { headers: { host: "localhost.evil.example" } },
    { headers: { ":authority": "localhost", host: "hearth" } },
    ...[
      "forwarded",
      "via",
      "x-forwarded-for",
      "x-forwarded-host",
      "x-forwarded-proto",
      "x-original-forwarded-for",
      "x-real-ip",
      "true-client-ip",
      "cf-connecting-ip",
      "x-envoy-external-address",
      "x-grafana-org-id",
    ].map((name) => ({ headers: { host: "localhost", [name]: "" } })),
  ])("is not local from $address with $headers", ({ address, headers }) => {
    expect(callerWith(headers, address).isLocal).toBe(false);
  });
});
