import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import { hashToken, parseAuthFile } from "@hearth/auth";
import { parse } from "yaml";
import { runInProcess } from "../../../test/run-in-process.ts";
import { clientSettings } from "./client-settings.ts";

let dir = "";
let path = "";
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "hearth-token-"));
  path = join(dir, "auth.yaml");
});
afterEach(() => rmSync(dir, { recursive: true }));

async function token(line: string, env: NodeJS.ProcessEnv = { HEARTH_AUTH_FILE: path }) {
  const result = await runInProcess(`token ${line}`.trim().split(" "), { env });
  return { ...result, secret: /hearth_\w{64}/u.exec(result.stdout)?.[0] ?? "" };
}

const text = () => readFileSync(path, "utf8");
const entryOf = (secret: string) => parseAuthFile(path, text()).tokensByHash.get(hashToken(secret));

describe("token new", () => {
  it("creates the file, and stores only the hash of the token that it shows", async () => {
    const { secret, stdout } = await token("new agents --tenants shop --roles write --expires 2999-01-01");
    expect(entryOf(secret)).toMatchObject({
      name: "agents",
      grant: { tenants: new Set(["shop"]), roles: new Set(["write"]) },
      expiresUnixMs: Date.UTC(2999, 0),
    });
    expect(text()).not.toContain(secret);
    expect(stdout).toContain(`-auth.file=${path} -auth.multitenancy-enabled=true`);
  });

  it("prints only the token for scripts", async () => {
    const { stdout, secret } = await token("new a --roles read --expires 90d --quiet");
    expect(stdout).toBe(`${secret}\n`);
    expect(entryOf(secret)?.expiresUnixMs).toBeLessThan(Infinity);
  });

  it.each([
    { rights: "--tenants a --roles write", has: /# Alloy/u, lacks: /Grafana|Prometheus|OrgID|tenant_id/u },
    { rights: "--tenants a,b --roles read", has: /# Grafana.*httpHeaderValue1: "a"/su, lacks: /Alloy/u },
    { rights: "--tenants all --roles operate", has: /# Prometheus/u, lacks: /Alloy|Grafana/u },
  ])("shows the settings that fit $rights", async ({ rights, has, lacks }) => {
    const { stdout } = await token(`new a ${rights}`);
    expect(stdout).toMatch(has);
    expect(stdout).not.toMatch(lacks);
  });

  it.each([
    ["new --roles read", "missing required argument 'name'"],
    ["new a", "--roles is required"],
    ["new a --roles read edit", "too many arguments"],
    ["new a --roles admin", "must be one of"],
    ["new a/b --roles read", "name must have"],
    ["new a --roles monitor --tenants shop", "tenants: all"],
    ["new a --roles read --tenants all,shop", "--tenants all and nothing else"],
    ["new a --roles read --tenants *", "--tenants all and nothing else"],
    ["new a --roles read --tenants a,", "is empty"],
    ["new a --roles read --expires soon", "must be a date"],
    ["new a --roles read --expires 2020-01-01", "in the past"],
    ["new a --roles read --url localhost:4040", "--url must start"],
    ["new a --rotate --roles read", "keeps the token's tenants and roles"],
    ["new a --role read", "Did you mean --roles?"],
  ])("rejects %s", async (line, problem) => {
    expect(await token(line)).toMatchObject({
      exitCode: 2,
      stdout: "",
      stderr: expect.stringContaining(problem),
    });
    expect(readdirSync(dir)).toEqual([]);
  });

  it.each(["--file FILE", "-auth.file=FILE", "-auth.file FILE", "-config.file=CONFIG"])(
    "finds the file through %s",
    async (flags) => {
      const config = join(dir, "config.yaml");
      writeFileSync(config, `auth: { file: ${path} }`);
      const line = `new a --roles read ${flags.replace("FILE", path).replace("CONFIG", config)}`;
      expect(entryOf((await token(line, { HEARTH_TOKEN: "for other commands" })).secret)?.name).toBe("a");
    },
  );
});

describe("a token's life", () => {
  it("has a second secret only on request, and until the first is revoked", async () => {
    const first = (await token("new a --tenants shop --roles read")).secret;
    expect(await token("new a --roles write")).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining("--rotate"),
      secret: "",
    });
    const { secret: second, stdout } = await token("new a --rotate");
    expect([entryOf(first)?.name, entryOf(second)?.name]).toEqual(["a", "a"]);
    expect((await token("list")).stdout).toMatch(/^NAME .*\na +shop +read +\w{8},\w{8} +never\n$/u);

    await token(/token (revoke .*)/u.exec(stdout)![1]!);
    expect([entryOf(first)?.name, entryOf(second)?.name]).toEqual([undefined, "a"]);
    await token("revoke a");
    expect(text()).toBe("tokens: []\n");
  });

  it("cannot be prolonged by a rotation once it is over", async () => {
    writeFileSync(path, `tokens: [{ name: a, sha256: ${"a".repeat(64)}, roles: [], expires: 2020-01-01 }]`);
    expect((await token("new a --rotate --expires 1d")).stderr).toContain("has expired");
    expect((await token("list")).stdout).toContain("(expired)");
  });
});

describe("the file", () => {
  it("keeps its mode, and stays behind its link", async () => {
    symlinkSync("real.yaml", path);
    await token("new a --roles read");
    chmodSync(path, 0o640);
    await token("new b --roles read");
    expect([lstatSync(path).isSymbolicLink(), statSync(path).mode & 0o777]).toEqual([true, 0o640]);
    expect(readdirSync(dir).toSorted()).toEqual(["auth.yaml", "real.yaml"]);
  });

  it.each(["new a --roles read", "revoke a", "list"])(
    "is left alone by %s if it is invalid",
    async (line) => {
      writeFileSync(path, "tokenz: []");
      expect(await token(line)).toMatchObject({ exitCode: 3, stdout: "" });
      expect([text(), existsSync(`${path}.lock`)]).toEqual(["tokenz: []", false]);
    },
  );

  it("has every token that concurrent commands have shown", async () => {
    const results = await Promise.all(["a", "b", "c"].map((name) => token(`new ${name} --roles read`)));
    const shown = results.filter(({ exitCode }) => exitCode === 0);
    expect(shown).not.toHaveLength(0);
    expect(shown.filter(({ secret }) => entryOf(secret) === undefined)).toEqual([]);
  });
});

it.each(["", "--help"])("token %s lists its commands", async (flag) => {
  expect((await token(flag)).stdout).toMatch(/token new .*token list .*token revoke /su);
});

it.each(["http://hearth", "https://[::1]:4040/prefix"])("the settings in YAML are valid for %s", (url) => {
  const settings = clientSettings({
    url,
    token: "t",
    tenant: "a",
    roles: new Set(["write", "read", "monitor"]),
  });
  const files = settings.filter(({ title }) => /Collector|Grafana|Prometheus/u.test(title));
  expect(files.map((file) => Object.keys(parse(file.text) as object)[0])).toEqual([
    "exporters",
    "apiVersion",
    "scrape_configs",
  ]);
  // The eBPF profiler's Collector has no extension for tokens.
  const exporter = { headers: { Authorization: "Bearer t", "X-Scope-OrgID": "a" } };
  expect(parse(files[0]!.text)).toMatchObject({ exporters: { otlp_grpc: exporter, otlp_http: exporter } });
});
