import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { freePorts } from "@hearth/testing";
import { ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const PROBES = ["/ready", "/live"];
const OPERATOR_PAGES = [
  "/metrics",
  "/metastore-nodes",
  "/compaction",
  "/deletions",
  "/admin",
  "/api/v1/status/config",
];
const OPERATOR_CALLS = [
  "/hearth.deletion.v1.ProfileDeletionService/ListDeletions",
  "/hearth.v1.ClusterService/ListProcesses",
];

describe.each([
  { mode: "additional", pages: 200, calls: 200 },
  { mode: "exclusive", pages: 404, calls: 501 },
])("-admin-server.mode=$mode", ({ mode, pages, calls }) => {
  const folder = temporaryFolder("admin-server");
  let server: ServerProcess;
  let adminUrl: string;

  beforeAll(async () => {
    const [port = 0] = await freePorts(1);
    adminUrl = `http://127.0.0.1:${port}`;
    const flags = [
      `-admin-server.mode=${mode}`,
      `-admin-server.http-listen-port=${port}`,
      "-storage.s3.secret-access-key=hunter2",
    ];
    server = await ServerProcess.start({ dir: folder.path, flags });
  }, 180_000);

  afterAll(async () => {
    await server[Symbol.asyncDispose]();
    folder.remove();
  });

  it.each(PROBES)("%s is on both ports", async (path) => {
    expect((await fetch(server.url + path)).status).toBe(200);
    expect((await fetch(adminUrl + path)).status).toBe(200);
  });

  it.each(OPERATOR_PAGES)(
    `%s is on the admin port, and returns ${pages} on the public port`,
    async (path) => {
      expect((await fetch(adminUrl + path)).status).toBe(200);
      expect((await fetch(server.url + path)).status).toBe(pages);
    },
  );

  it.each(OPERATOR_CALLS)(
    `%s works on the admin port, and returns ${calls} on the public port`,
    async (path) => {
      const call = { method: "POST", headers: { "content-type": "application/json" }, body: "{}" };
      expect((await fetch(adminUrl + path, call)).status).toBe(200);
      expect((await fetch(server.url + path, call)).status).toBe(calls);
    },
  );

  it("the public port does not report the health of services that it does not serve", async () => {
    const body = JSON.stringify({ service: "hearth.query.v1.QueryBackendService" });
    const call = { method: "POST", headers: { "content-type": "application/json" }, body };
    expect((await fetch(`${server.url}/grpc.health.v1.Health/Check`, call)).status).toBe(404);
  });

  it("the list of changed settings masks secrets", async () => {
    const call = { method: "POST", headers: { "content-type": "application/json" }, body: "{}" };
    const text = await (await fetch(`${adminUrl}/hearth.v1.ClusterService/ListChangedSettings`, call)).text();
    expect(text).toContain("secret-access-key");
    expect(text).not.toContain("hunter2");
  });

  it("pushes are rejected on the admin port", async () => {
    const response = await fetch(`${adminUrl}/ingest?name=shop`, { method: "POST", body: "x" });
    expect(response.status).toBe(404);
  });
});
