/**
 * Compares docs/reference/openapi.yaml with a real server. `npm run generate` keeps the file
 * current.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { HOUR_MS } from "@hearth/runtime/time-units";

import { buildPprof, freePorts } from "@hearth/testing";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { ajv, description, type Operation, operations, responseProblems } from "./description.ts";

const TENANT = { "x-scope-orgid": "acme" };
const JSON_BODY = { "content-type": "application/json" };
/** Every port responds to probes and signs people in, so these are not functions for operators. */
const EVERY_PORT_TAGS = new Set(["Probes", "Sign-in", "grpc.health.v1.Health"]);

describe("the description", () => {
  it("has only valid schemas, whose references exist", () => {
    const bodies = operations.flatMap(({ requestBody, responses }) => [
      requestBody,
      ...Object.values(responses),
    ]);
    const schemas = bodies.flatMap((body) =>
      Object.values(body?.content ?? {}).flatMap(({ schema }) => schema ?? []),
    );
    expect(schemas.length).toBeGreaterThan(operations.length);
    for (const schema of schemas) ajv.compile(schema);
  });

  it("gives each operation its own ID, and only declared tags", () => {
    const declared = new Set(description.tags.map(({ name }) => name));
    expect(new Set(operations.map(({ operationId }) => operationId)).size).toBe(operations.length);
    expect(operations.flatMap(({ tags }) => tags).filter((tag) => !declared.has(tag))).toEqual([]);
  });
});

describe("a server", () => {
  const folder = temporaryFolder("openapi");
  let server: ServerProcess;
  let adminUrl: string;

  beforeAll(async () => {
    const [adminPort = 0] = await freePorts(1);
    adminUrl = `http://127.0.0.1:${adminPort}`;
    server = await ServerProcess.start({
      dir: folder.path,
      flags: [
        "-ruler.enabled",
        "-auth.multitenancy-enabled=true",
        "-admin-server.mode=additional",
        `-admin-server.http-listen-port=${adminPort}`,
      ],
      env: {
        NODE_OPTIONS: `--import=${new URL("record-routes.ts", import.meta.url).href}`,
        ROUTES_FOLDER: folder.path,
      },
    });
    const uploads = [
      await send(operationOf("POST /ingest"), { headers: TENANT, body: "main;work 7\nmain 2\n" }),
      // The route for PGO rejects profiles without start lines.
      await fetch(`${server.url}/ingest?name=checkout&format=pprof`, {
        method: "POST",
        headers: TENANT,
        body: buildPprof({
          sampleTypes: [["cpu", "nanoseconds"]],
          periodType: ["cpu", "nanoseconds"],
          samples: [{ stack: [{ name: "work", startLine: 3 }, "main"], values: [7] }],
        }),
      }),
    ];
    for (const upload of uploads)
      if (!upload.ok) throw new Error(`the upload failed: ${await upload.text()}`);
  }, 180_000);

  afterAll(async () => {
    await server[Symbol.asyncDispose]();
    folder.remove();
  });

  /** Returns the routes that the server has registered on a port, in the notation of OpenAPI. */
  function servedAt(url: string): Set<string> {
    const routes = JSON.parse(
      readFileSync(join(folder.path, `${new URL(url).port}.json`), "utf8"),
    ) as string[];
    return new Set(routes.map((route) => route.replaceAll(/:(\w+)/gu, "{$1}")));
  }

  /** Sends a request with the examples of all parameters in the URL. */
  function send({ route, parameters = [] }: Operation, init: RequestInit): Promise<Response> {
    const [method = "", path = ""] = route.split(" ");
    const examples = (place: string) =>
      parameters.flatMap(({ name, example, in: where }): [string, string][] =>
        where === place && example !== undefined ? [[name, String(example)]] : [],
      );
    const filled = examples("path").reduce(
      (text, [name, example]) => text.replace(`{${name}}`, example),
      path,
    );
    const query = new URLSearchParams(examples("query")).toString();
    return fetch(`${server.url}${filled}?${query}`, { method, redirect: "manual", ...init });
  }

  /** Sends the smallest request of an operation, which changes nothing or is rejected. */
  function sendEmpty(operation: Operation, headers: Record<string, string>): Promise<Response> {
    const isJson = operation.requestBody?.content["application/json"] !== undefined;
    return send(operation, {
      headers: { ...headers, accept: "application/json", ...(isJson && JSON_BODY) },
      ...(isJson && { body: "{}" }),
    });
  }

  /** Pages and their assets are no API. A page is HTML even for a client that asks for JSON. */
  async function isPartOfUi(url: string, route: string): Promise<boolean> {
    if (!route.startsWith("GET ")) return false;
    if (route.startsWith("GET /ui/")) return true;
    const response = await fetch(url + route.slice("GET ".length), {
      headers: { accept: "application/json" },
    });
    await response.arrayBuffer();
    return response.headers.get("content-type")?.startsWith("text/html") ?? false;
  }

  it("serves nothing that is not described", async () => {
    const described = new Set(operations.map(({ route }) => route));
    const problems: string[] = [];
    for (const url of [server.url, adminUrl]) {
      for (const route of servedAt(url)) {
        if (described.has(route) || (await isPartOfUi(url, route))) continue;
        problems.push(
          `${route} is not described: add an RPC service to deploy/helm/hearth/routes.yaml, or any other ` +
            "route to scripts/openapi/plain-routes.yaml, and run npm run generate",
        );
      }
    }
    expect(problems).toEqual([]);
  }, 120_000);

  it("serves everything that is described", () => {
    const served = servedAt(server.url);
    expect(operations.map(({ route }) => route).filter((route) => !served.has(route))).toEqual([]);
  });

  it("serves on its admin port exactly the operations that have the tag Operators", () => {
    const served = servedAt(adminUrl);
    const wrong = operations
      .filter(({ tags }) => !tags.some((tag) => EVERY_PORT_TAGS.has(tag)))
      .filter(({ route, tags }) => served.has(route) !== tags.includes("Operators"));
    expect(wrong.map(({ route }) => route)).toEqual([]);
  });

  it("responds to each operation as described, and needs a tenant exactly where one is described", async () => {
    const problems: string[] = [];
    for (const operation of operations.filter(isUnary)) {
      const { route, parameters = [] } = operation;
      const anonymous = await sendEmpty(operation, {});
      if ((anonymous.status === 401) !== parameters.some(({ name }) => name === "X-Scope-OrgID"))
        problems.push(`${route}: the status without a tenant is ${anonymous.status}`);
      // These calls are made for another tenant, because one of them might delete its data.
      for (const response of [anonymous, await sendEmpty(operation, { "x-scope-orgid": "other" })])
        problems.push(
          ...(await responseProblems(operation, response)).map((problem) => `${route}: ${problem}`),
        );
    }
    expect(problems).toEqual([]);
  }, 120_000);

  it.each(operations.filter(({ tags }) => tags.includes("Queries")))(
    "uses every described parameter of $route",
    async (operation) => {
      const response = await send(operation, { headers: TENANT });
      expect([response.status, response.headers.get("x-hearth-warning")]).toEqual([200, null]);
      expect(await responseProblems(operation, response)).toEqual([]);
    },
    120_000,
  );

  const profileType = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
  const selection = { labelSelector: "{}", start: Date.now() - HOUR_MS, end: Date.now() + HOUR_MS };
  it.each([
    ["querier.v1.QuerierService/SelectMergeStacktraces", { ...selection, profileTypeID: profileType }],
    ["querier.v1.QuerierService/SelectMergeProfile", { ...selection, profileTypeID: profileType }],
    ["querier.v1.QuerierService/SelectSeries", { ...selection, profileTypeID: profileType, step: 10 }],
    ["hearth.v1.AnalysisService/AnalyzeProfile", { ...selection, profileTypeId: profileType }],
    ["hearth.v1.AnalysisService/GetFunctionHistory", { ...selection, profileTypeId: profileType }],
    ["hearth.v1.AnalysisService/ListProfiles", { ...selection, profileTypeId: profileType }],
    ["hearth.v1.AnalysisService/GetLabelTotals", { ...selection, profileTypeId: profileType }],
    ["hearth.v1.AnalysisService/CompareProfiles", { profileTypeId: profileType, a: selection, b: selection }],
    ["hearth.v1.ArrivalsService/ListArrivals", {}],
  ])(
    "responds to %s about a stored profile as described",
    async (method, request) => {
      const operation = operationOf(`POST /${method}`);
      expect(ajv.validate(operation.requestBody?.content["application/json"]?.schema ?? false, request)).toBe(
        true,
      );
      const response = await send(operation, {
        headers: { ...TENANT, ...JSON_BODY },
        body: JSON.stringify(request),
      });
      expect([response.status, await response.clone().text()]).toEqual([
        200,
        expect.stringMatching(/work|checkout|points/u),
      ]);
      expect(await responseProblems(operation, response)).toEqual([]);
    },
    120_000,
  );
});

function operationOf(route: string): Operation {
  const operation = operations.find((each) => each.route === route);
  if (!operation) throw new Error(`${route} is not described`);
  return operation;
}

function isUnary({ requestBody }: Operation): boolean {
  return requestBody?.content["application/connect+json"] === undefined;
}
