import { describe, expect, it } from "@jest/globals";
import { renderHomePage, type HomeModel, type HomeTenant } from "./home-page.ts";

const NONE: HomeTenant = {
  name: "anonymous",
  sizeBytes: 0,
  blockCount: 0,
  lastPushMs: 0,
  fromMs: 0,
  untilMs: 0,
  services: [],
};
const SOME: HomeTenant = {
  ...NONE,
  sizeBytes: 2048,
  blockCount: 1,
  lastPushMs: 7000,
  fromMs: 1000,
  untilMs: 6000,
  services: [{ name: "shop", profileTypes: ["process_cpu:cpu:nanoseconds:cpu:nanoseconds"] }],
};
const EMPTY: HomeModel = {
  version: "0.1.0",
  ready: true,
  reason: undefined,
  address: "http://localhost:4040",
  multitenancyEnabled: false,
  adminPort: undefined,
  nowMs: 10_000,
  tenants: [NONE],
};
const FILLED: HomeModel = { ...EMPTY, tenants: [SOME] };
const TENANTS: HomeModel = { ...EMPTY, multitenancyEnabled: true, tenants: [] };

function withServices(...services: HomeTenant["services"]): HomeModel {
  return { ...EMPTY, tenants: [{ ...SOME, services }] };
}

describe("home page", () => {
  it("gives no hints once profiles arrive with a name", () => {
    expect(renderHomePage(FILLED)).not.toMatch(/href="arrivals"|OTEL_SERVICE_NAME/);
  });

  it.each([
    { name: "shows that the server is ready", model: EMPTY, shows: ">ready<" },
    {
      name: "shows why the server is not ready",
      model: { ...EMPTY, ready: false, reason: "metastore: recovering" },
      shows: "metastore: recovering",
    },
    { name: "links to the arrivals while it has no profiles", model: EMPTY, shows: 'href="arrivals"' },
    {
      name: "explains how to name a service",
      model: withServices({ name: "unknown_service:java", profileTypes: [] }),
      shows: "OTEL_SERVICE_NAME",
    },
    { name: "says that no profiles were received", model: EMPTY, shows: "Nothing yet" },
    {
      name: "says nothing about data while the server is not ready",
      model: { ...EMPTY, ready: false, reason: "metastore: recovering", tenants: [] },
      shows: "Unknown until the server is ready",
    },
    {
      name: "shows services",
      model: FILLED,
      shows: '<th scope="row"><a href="service?name=shop">shop</a></th>',
    },
    {
      name: "shows profile types",
      model: FILLED,
      shows: 'title="process_cpu:cpu:nanoseconds:cpu:nanoseconds">cpu</a>',
    },
    {
      name: "links a profile type to its flame graph",
      model: FILLED,
      shows:
        'href="pyroscope/render?query=process_cpu%3Acpu%3Ananoseconds%3Acpu%3Ananoseconds%7Bservice_name%3D%22shop%22%7D&amp;from=1000&amp;until=6000"',
    },
    {
      name: "shows the full profile type if its short name is ambiguous",
      model: withServices({ name: "shop", profileTypes: ["memory:inuse:bytes:a:b", "memory:inuse:bytes::"] }),
      shows: ">memory:inuse:bytes::</a>",
    },
    {
      name: "shows an invalid profile type as it is",
      model: withServices({ name: "shop", profileTypes: ["odd"] }),
      shows: ">odd</a>",
    },
    {
      name: "shows the last push",
      model: FILLED,
      shows: "Last push 3 s ago · 2.0 KiB in 1 block · 1 service",
    },
    {
      name: "shows how many services it omits",
      model: withServices(
        ...Array.from({ length: 502 }, (_, index) => ({ name: `s${index}`, profileTypes: [] })),
      ),
      shows: "… and 2 more.",
    },
    {
      name: "names the tenant if multi-tenancy is enabled",
      model: { ...FILLED, multitenancyEnabled: true },
      shows: "Tenant anonymous",
    },
    {
      name: "shows no data to a request that names no tenant",
      model: TENANTS,
      shows: "name it in the request header",
    },
    {
      name: "explains how to push for a tenant",
      model: TENANTS,
      shows: "-H 'X-Scope-OrgID: my-tenant'",
    },
    { name: "explains how to query for a tenant", model: TENANTS, shows: "--tenant-id my-tenant" },
    {
      name: "shows its own address",
      model: { ...EMPTY, address: "http://hearth:80" },
      shows: "http://hearth:80/ingest",
    },
  ])("$name", ({ model, shows }) => {
    expect(renderHomePage(model)).toContain(shows);
  });

  it("escapes names of services and profile types", () => {
    const page = renderHomePage(withServices({ name: `<script>"'&`, profileTypes: ['"><b>:<i>'] }));
    expect(page).toContain("&lt;script&gt;&quot;&#39;&amp;");
    expect(page).not.toContain("<script>");
    expect(page).not.toContain("<b>");
    expect(page).not.toContain("<i>");
  });
});
