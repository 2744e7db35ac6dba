import assert from "node:assert/strict";

import { createClient, type Transport } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { ProfilesService } from "@hearth/proto/opentelemetry/proto/collector/profiles/v1development";
import { QuerierService } from "@hearth/proto/querier/v1";
import { systemClock } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";

import { loadGoldenCases } from "../../conformance/golden-case.ts";
import { replayCase } from "../../conformance/replay-case.ts";
import { eventually, type Namespace } from "./namespace.ts";
import type { Release } from "./release.ts";
import { PROXY_PORT } from "./tool-pods.ts";

const TENANT = "clients";
const CALL = { headers: { "x-scope-orgid": TENANT } };
/**
 * The golden cases to replay. Together they cover /ingest, Push, OTLP over HTTP and
 * /pyroscope/render.
 */
const GOLDEN_CASES = ["core-go-sdk", "core-python-push", "core-otlp", "core-render"];

/**
 * Checks that pushes and queries work through the proxy, using each supported protocol as well as
 * the Node.js SDK.
 */
export async function checkClients(namespace: Namespace, url: string): Promise<void> {
  const cases = loadGoldenCases();
  for (const name of GOLDEN_CASES) {
    assert.deepEqual(
      await replayCase(
        url,
        cases.find((golden) => golden.name === name)!,
      ),
      [],
    );
  }
  assert.match(await (await fetch(url, CALL)).text(), /<title>.*Hearth/u);

  const grpc = createGrpcTransport({ baseUrl: url, idleConnectionTimeoutMs: 1_000 });
  await exportProfile(grpc);
  assert.match(await functionsOf(grpc, "otlp", "process_cpu:cpu:nanoseconds:cpu:nanoseconds"), /exported/u);
  await namespace.exec("proxy", "node", "profiled-program.cjs", `http://proxy:${PROXY_PORT}`, TENANT);
  assert.match(await functionsOf(grpc, "sdk", "wall:wall:nanoseconds:wall:nanoseconds"), /fibonacci/u);
}

/**
 * Changes a tenant's limits, and checks that the change takes effect without restarting any pods.
 */
export async function checkOverrides(release: Release, url: string): Promise<void> {
  const pods = await release.namespace.pods();
  await release.apply({ "pyroscope.tenantOverrides": { [TENANT]: { max_query_length: "1m" } } });
  const grpc = createGrpcTransport({ baseUrl: url, idleConnectionTimeoutMs: 1_000 });
  await eventually(() =>
    assert.rejects(functionsOf(grpc, "sdk", "wall:wall:nanoseconds:wall:nanoseconds"), /max.query.length/u),
  );
  assert.deepEqual(await release.namespace.pods(), pods);
}

async function functionsOf(transport: Transport, service: string, profileTypeID: string): Promise<string> {
  const nowMs = systemClock.nowMs();
  const range = { start: BigInt(nowMs - HOUR_MS), end: BigInt(nowMs + HOUR_MS) };
  const query = { ...range, profileTypeID, labelSelector: `{service_name="${service}"}` };
  const { flamegraph } = await createClient(QuerierService, transport).selectMergeStacktraces(query, CALL);
  return flamegraph?.names.join(" ") ?? "";
}

async function exportProfile(transport: Transport): Promise<void> {
  const type = { typeStrindex: 1, unitStrindex: 2 };
  const profile = {
    sampleType: type,
    periodType: type,
    period: 1n,
    timeUnixNano: BigInt(systemClock.nowMs()) * 1_000_000n,
    samples: [{ stackIndex: 1, values: [1n] }],
  };
  const service = { key: "service.name", value: { value: { case: "stringValue", value: "otlp" } } } as const;
  const dictionary = {
    mappingTable: [{}],
    linkTable: [{}],
    attributeTable: [{}],
    stringTable: ["", "cpu", "nanoseconds", "exported"],
    functionTable: [{}, { nameStrindex: 3 }],
    locationTable: [{}, { lines: [{ functionIndex: 1 }] }],
    stackTable: [{}, { locationIndices: [1] }],
  };
  const resourceProfiles = [
    { resource: { attributes: [service] }, scopeProfiles: [{ profiles: [profile] }] },
  ];
  await createClient(ProfilesService, transport).export({ resourceProfiles, dictionary }, CALL);
}
