import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { Caller } from "./caller.ts";
import { authRejectionError, type Grant, type Identity, type Role } from "./identity.ts";
import { TENANT_HEADER } from "./tenant-id.ts";

const grant = (tenants: readonly string[] | "all", ...roles: Role[]): Grant => ({
  tenants: tenants === "all" ? tenants : new Set(tenants),
  roles: new Set(roles),
});

function callerWith(
  grants: readonly Grant[],
  header?: string,
  more: Partial<Identity> & { multitenancyEnabled?: boolean } = {},
): Caller {
  const identify = (): Identity => ({ type: "token", name: "t", sentAs: "bearer", grants, ...more });
  const headers = header === undefined ? {} : { [TENANT_HEADER]: header };
  return new Caller(
    { headers, remoteAddress: "127.0.0.1" },
    { multitenancyEnabled: more.multitenancyEnabled ?? true, identify },
  );
}

describe("a caller with an identity", () => {
  it.each([
    {
      rule: "needs no header for its only tenant",
      grants: [grant(["a"], "read"), grant(["a"], "edit")],
      tenants: ["a"],
    },
    {
      rule: "must choose among several tenants",
      grants: [grant(["a"], "read"), grant(["b"], "read")],
      tenants: [],
    },
    { rule: "must choose among all tenants", grants: [grant("all", "read")], tenants: [] },
    {
      rule: "may name several of its tenants",
      grants: [grant(["a", "b"], "read")],
      header: "b|a",
      tenants: ["a", "b"],
    },
    {
      rule: "has no tenant if one of them is foreign",
      grants: [grant(["a"], "read")],
      header: "a|b",
      tenants: [],
    },
    {
      rule: "doesn't fall back to its tenant after an invalid header",
      grants: [grant(["a"], "read")],
      header: "a,b",
      tenants: [],
    },
    { rule: "has no tenant without grants", grants: [], header: "a", tenants: [] },
  ])("$rule", ({ grants, header, tenants }) => {
    expect(callerWith(grants, header).tenants).toEqual(tenants);
  });

  it("has a role only if one grant gives it that role in each tenant", () => {
    const tenants = fc.subarray(["a", "b", "*"]);
    const grants = fc.array(
      fc.tuple(fc.oneof(tenants, fc.constant("all" as const)), fc.subarray<Role>(["read", "edit"])),
      { maxLength: 3 },
    );
    fc.assert(
      fc.property(grants, fc.subarray(["a", "b", "*"], { minLength: 1 }), (given, named) => {
        const caller = callerWith(
          given.map(([ids, roles]) => grant(ids, ...roles)),
          named.join("|"),
        );
        const isAllowed = (id: string): boolean =>
          given.some(([ids, roles]) => roles.includes("edit") && (ids === "all" || ids.includes(id)));
        expect(caller.may("edit")).toBe(named.every(isAllowed));
      }),
    );
  });

  it("needs only the role without multi-tenancy", () => {
    const caller = callerWith([grant(["a"], "read")], "b", { multitenancyEnabled: false });
    expect([caller.tenants, caller.may("read"), caller.may("write")]).toEqual([["anonymous"], true, false]);
  });

  it.each([
    {
      caller: callerWith([grant(["a"], "read")]),
      status: "PermissionDenied",
      message: "the token t does not have the role edit",
    },
    {
      caller: callerWith([grant(["a"], "edit")], "b"),
      status: "PermissionDenied",
      message: "the role edit in the tenant b",
    },
    {
      caller: callerWith([grant(["a"], "read")], "a", { type: "anonymous" }),
      status: "Unauthenticated",
      message: "needs a token with the role edit",
    },
    {
      caller: callerWith([], "a", { problem: "expired_token" }),
      status: "Unauthenticated",
      message: "the token t has expired",
    },
  ])("is told: $message", ({ caller, status, message }) => {
    const error = authRejectionError(caller.rejectionFor("edit")!);
    expect([error.name, error.message]).toEqual([`${status}Error`, expect.stringContaining(message)]);
  });
});
