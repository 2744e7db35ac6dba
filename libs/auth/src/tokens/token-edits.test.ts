import { describe, expect, it } from "@jest/globals";

import { parseAuthFile } from "./auth-file.ts";
import { withEntry, withHash, withoutToken } from "./token-edits.ts";

const [A, B, C] = ["a", "b", "c"].map((digit) => digit.repeat(64)) as [string, string, string];
const NEW = { name: "new", sha256: [C], roles: ["read"] };
const fileOf = (text: string) => ({ path: "auth.yaml", text });

const COMMENTED = `# Ask the platform team.
tokens:
  - { name: one, sha256: [${A}], tenants: [shop], roles: [write] } # agents

  # Dashboards
  - name: two
    sha256:
      - ${B} # since May
    roles: [read, edit]
    expires: 2027-06-01
groups:
  - { name: "[ odd ]", tenants: all, roles: [read] }
`;

describe("editing the token file", () => {
  it.each([
    { name: "comments and mixed styles", text: COMMENTED },
    { name: "lists without indentation", text: `tokens:\n- name: one\n  sha256: ${A}\n  roles: [ read ]\n` },
    { name: "an empty list", text: "# Nobody yet.\ntokens: []\n" },
  ])("keeps $name", ({ text }) => {
    expect(withoutToken(fileOf(withEntry(fileOf(text), NEW)), "new")).toBe(text);
  });

  it.each(["one", "two"])("changes nothing but the hashes of %s", (name) => {
    const rotated = withHash(fileOf(COMMENTED), { name, sha256: C });
    expect(parseAuthFile("", rotated).tokensByHash.get(C)?.name).toBe(name);
    expect(withoutToken(fileOf(rotated), name, "CC")).toBe(COMMENTED);
  });

  it.each(["", "# Only a comment.\n", "tokens:\n", "groups: []\n", '{"tokens":[]}'])("adds to %j", (text) => {
    const added = withEntry(fileOf(text), NEW);
    expect(parseAuthFile("", added).tokens.map(({ name }) => name)).toEqual(["new"]);
    expect(added.includes("#")).toBe(text.includes("#"));
  });

  it("turns a single hash into a list", () => {
    const text = withHash(fileOf(`tokens: [{ name: a, sha256: ${A}, roles: [] }]`), { name: "a", sha256: C });
    expect(parseAuthFile("", text).tokens[0]?.sha256).toEqual([A, C]);
  });

  it("removes a token together with its last hash", () => {
    expect(withoutToken(fileOf(COMMENTED), "one", "aa")).not.toContain("one");
  });

  it.each([
    { name: "three", prefix: undefined, problem: "it has: one, two" },
    { name: "one", prefix: "bb", problem: "exactly one hash" },
    { name: "one", prefix: "", problem: "exactly one hash" },
  ])("refuses to remove $name with the hash $prefix", ({ name, prefix, problem }) => {
    expect(() => withoutToken(fileOf(COMMENTED), name, prefix)).toThrow(problem);
  });
});
