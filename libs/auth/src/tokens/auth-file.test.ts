import { describe, expect, it } from "@jest/globals";

import { parseAuthFile } from "./auth-file.ts";

const [HASH, OTHER_HASH] = ["a".repeat(64), "b".repeat(64)];
const parse = (text: string) => parseAuthFile("auth.yaml", text);
const withToken = (fields: string): string => `tokens:\n  - { name: a, sha256: [${HASH}], ${fields} }`;

describe("parseAuthFile", () => {
  it("finds a token by each of its hashes", () => {
    const { tokensByHash } = parse(
      `tokens: [{ name: grafana, sha256: [${HASH}, ${OTHER_HASH.toUpperCase()}], tenants: [shop, ads], roles: [read], expires: 2027-06-01 }]`,
    );
    expect([...tokensByHash.keys()]).toEqual([HASH, OTHER_HASH]);
    expect(tokensByHash.get(OTHER_HASH)).toMatchObject({
      name: "grafana",
      grant: { tenants: new Set(["shop", "ads"]), roles: new Set(["read"]) },
      expiresUnixMs: Date.UTC(2027, 5, 1),
    });
  });

  it.each([
    { rule: "`all` is a keyword", fields: "tenants: all, roles: [read]", tenants: "all", roles: ["read"] },
    {
      rule: "`*` is a tenant",
      fields: 'tenants: ["*"], roles: [read]',
      tenants: new Set(["*"]),
      roles: ["read"],
    },
    {
      rule: "the default tenant is the default",
      fields: "roles: [write]",
      tenants: new Set(["anonymous"]),
      roles: ["write"],
    },
    {
      rule: "an empty value is not `all`",
      fields: "tenants: null, roles: [write]",
      tenants: new Set(["anonymous"]),
      roles: ["write"],
    },
    {
      rule: "operate includes monitor",
      fields: "tenants: all, roles: [operate]",
      tenants: "all",
      roles: ["operate", "monitor"],
    },
  ])("$rule", ({ fields, tenants, roles }) => {
    expect(parse(withToken(fields)).tokens[0]?.grant).toEqual({ tenants, roles: new Set(roles) });
  });

  it.each(["tokens: []", "tokens:\nanonymous: { tenants: [], roles: [] }"])(
    "admits nobody with %j",
    (text) => {
      expect(parse(text)).toMatchObject({ tokens: [], anonymous: undefined });
    },
  );

  it.each([
    ["", 'auth.yaml:1: the file must be a mapping; to admit nobody, write "tokens: []"'],
    ["tokens: [", "auth.yaml:1: Flow sequence"],
    ["token: []", "auth.yaml:1: the file has the unknown key token"],
    [withToken("roles: [admin]"), "auth.yaml:2: tokens[0].roles[0] must be one of write, read,"],
    [withToken("roles: [read], expire: 2027-06-01"), "tokens[0] has the unknown key expire"],
    [withToken("roles: [read], expires: soon"), "tokens[0].expires must be a date"],
    [withToken("roles: [read], expires: 2027-02-30"), "tokens[0].expires must be a date"],
    [withToken("roles: [read], tenants: shop"), "tokens[0].tenants must be a list"],
    [withToken("roles: [read], tenants: [a/b]"), "unsupported character '/'"],
    [withToken("roles: [read], tenants: [all]"), "write all without brackets"],
    [withToken("roles: [monitor], tenants: [shop]"), 'needs "tenants: all"'],
    ["groups: [{ name: a, roles: [operate] }]", 'needs "tenants: all"'],
    ["anonymous: { roles: [monitor], tenants: [] }", 'needs "tenants: all"'],
    [
      `${withToken("roles: []")}\n  - { name: b, sha256: ${HASH}, roles: [] }`,
      "auth.yaml:3: tokens[1].sha256[0] repeats",
    ],
    [
      `${withToken("roles: []")}\n  - { name: a, sha256: ${OTHER_HASH}, roles: [] }`,
      "auth.yaml:3: tokens[1].name repeats",
    ],
  ])("rejects %j", (text, message) => {
    expect(() => parse(text)).toThrow(message);
  });

  it.each([`tokens: [{ name: a, sha256: hearth_${HASH}, roles: [] }]`, `hearth_${HASH}: 1`])(
    "never repeats a token that was pasted into the file: %s",
    (text) => {
      expect(() => parse(text)).toThrow(/^(?!.*aaaaaaaa)-auth\.file is invalid/u);
    },
  );
});
