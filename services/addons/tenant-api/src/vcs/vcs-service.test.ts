import { createClient } from "@connectrpc/connect";
import { describe, expect, it } from "@jest/globals";
import { defaultsOf } from "@hearth/config";
import { VCSService } from "@hearth/proto/vcs/v1";
import { implement, inProcessTransport } from "@hearth/rpc";
import { seededRandom } from "@hearth/runtime";
import { ManualClock } from "@hearth/testing";

import { vcsSettings } from "../config.ts";
import { GitHubClient } from "./github-client.ts";
import { decodeSession, sessionKey } from "./session-cookie.ts";
import { vcsService } from "./vcs-service.ts";

const RAW = "https://raw.githubusercontent.com";
const API = "https://api.github.com/repos/acme/shop";
const FILE = { repositoryURL: "https://github.com/acme/shop", ref: "v1", localPath: "a.go" };
const FILE_URL = `${RAW}/acme/shop/v1/a.go`;

/** Returns a client of the service, backed by a fake GitHub that has the given pages. */
function setUp(pages: Record<string, (init: RequestInit) => Response>) {
  const requested: string[] = [];
  const clock = new ManualClock();
  const fetch = async ({ href }: URL, init: RequestInit) => {
    requested.push(href);
    return pages[href]?.(init) ?? new Response("", { status: 404 });
  };
  const settings = { ...defaultsOf(vcsSettings), clientId: "id", clientSecret: "secret" };
  const service = implement(VCSService, vcsService(settings, { clock, fetch, random: seededRandom(1) }));
  return { requested, clock, client: createClient(VCSService, inProcessTransport([service], [])) };
}

describe("the source code service", () => {
  it.each([
    [{ localPath: "/build/cart/a.go", rootPath: "./api/" }, "acme/shop/v1/api/cart/a.go"],
    [
      { localPath: "C:\\src\\a b#.cs", repositoryURL: "git@github.com:acme/shop.git", ref: "" },
      "acme/shop/HEAD/a%20b%23.cs",
    ],
    [{ localPath: "/opt/go/1.22.3/x64/src/sort/sort.go" }, "golang/go/go1.22.3/src/sort/sort.go"],
    [{ localPath: "/go/pkg/mod/github.com/!a/b/c/v2@v2.1.0/d.go" }, "A/b/c/v2.1.0/c/d.go"],
    [{ localPath: "/go/pkg/mod/acme.io/shop@v1.4.0/cart/a.go" }, "acme/shop/v1.4.0/cart/a.go"],
    [
      { localPath: "golang.org/x/net@v0.0.0-20240101000000-0123456789ab/a.go" },
      "golang/net/0123456789ab/a.go",
    ],
    [
      { localPath: "", functionName: "com/acme/Cart$Item.add" },
      "acme/shop/v1/src/main/java/com/acme/Cart.java",
    ],
    [
      { localPath: "com/acme/Cart.java", functionName: "com/acme/Cart.add" },
      "acme/shop/v1/src/main/java/com/acme/Cart.java",
    ],
  ])("finds %j without signing in", async (request, path) => {
    const { client } = setUp({ [`${RAW}/${path}`]: () => new Response("code") });
    const headers = { cookie: "pyroscope_git_session=cHVibGlj" };
    expect(atob((await client.getFile({ ...FILE, ...request }, { headers })).content)).toBe("code");
  });

  it.each([
    { repositoryURL: "http://169.254.169.254/a/b" },
    { repositoryURL: "https://github.com@example.com/a/b" },
    { repositoryURL: "https://github.com/a/.." },
    { ref: "../../user" },
    { rootPath: "../.." },
  ])("sends no request for %j", async (request) => {
    const { client, requested } = setUp({});
    await expect(client.getFile({ ...FILE, ...request })).rejects.toThrow(
      /unsupported repository|invalid path/,
    );
    expect(requested).toEqual([]);
  });

  it.each([
    ["status=302", () => Response.redirect("http://10.0.0.1/", 302), 1],
    ["status=302", () => Response.redirect(FILE_URL, 302), 4],
    ["rate limit", () => new Response("", { status: 429 }), 1],
    ["too large", () => new Response("x".repeat(5 * 2 ** 20)), 1],
  ])("stops with the error %s", async (message, respond, requestCount) => {
    const { client, requested } = setUp({ [FILE_URL]: respond });
    await expect(client.getFile(FILE)).rejects.toThrow(message);
    expect(requested).toHaveLength(requestCount);
  });

  it("lets one tenant pass the waiting requests of another", async () => {
    const gate = Promise.withResolvers<void>();
    const fetch = async ({ href }: URL) => {
      if (href.includes("slow")) await gate.promise;
      return new Response("code");
    };
    const github = new GitHubClient({ clock: new ManualClock(), fetch });
    const read = (tenant: string) =>
      github.fetchFile(
        { repository: "a/b", ref: "v1", path: tenant },
        { tenant, signal: new AbortController().signal },
      );
    const slow = Promise.all(Array.from({ length: 100 }, () => read("slow")));
    expect(String(await read("other"))).toBe("code");
    gate.resolve();
    await slow;
  });

  it("returns the commits that exist", async () => {
    const commit = { message: "Fix", author: { name: "Ada", date: "2026-01-01T00:00:00Z" } };
    const respond = () => Response.json({ sha: "abc", html_url: "url", commit, author: null });
    const { client } = setUp({ [`${API}/commits/v1?per_page=1`]: respond });
    const { commits } = await client.getCommits({ repositoryUrl: FILE.repositoryURL, refs: ["gone", "v1"] });
    expect(commits).toMatchObject([{ sha: "abc", message: "Fix", author: { login: "Ada" } }]);
  });

  it("signs in, refreshes an expired session, and binds the cookie to its tenant", async () => {
    const { client, clock } = setUp({
      "https://github.com/login/oauth/access_token": ({ body }) => {
        const grant = body as URLSearchParams;
        return Response.json({
          access_token: grant.get("code") ?? grant.get("refresh_token"),
          refresh_token: "second",
          expires_in: 60,
        });
      },
      [`${API}/contents/a.go?ref=v1`]: ({ headers }) =>
        new Response(new Headers(headers).get("authorization")),
    });
    const read = async (cookie: string) =>
      atob((await client.getFile(FILE, { headers: { cookie } })).content);
    const { cookie, token } = await client.githubLogin({ authorizationCode: "first" });
    expect(JSON.parse(atob(token))).toMatchObject({ expiry: clock.nowMs() + 60_000 });
    expect(await read(cookie)).toBe("Bearer first");
    expect(() => decodeSession(cookie, sessionKey("secret", ["other"]))).toThrow("invalid GitHub session");

    await clock.advance(60_000);
    await expect(read(cookie)).rejects.toThrow("expired");
    expect(await read((await client.githubRefresh({}, { headers: { cookie } })).cookie)).toBe(
      "Bearer second",
    );
  });
});
