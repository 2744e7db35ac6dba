import { create, toBinary, toJsonString } from "@bufbuild/protobuf";
import { createClient, type Transport } from "@connectrpc/connect";
import { createConnectTransport, createGrpcTransport } from "@connectrpc/connect-node";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import {
  ExportProfilesServiceRequestSchema,
  ProfilesService,
  type ExportProfilesServiceRequest,
} from "@hearth/proto/opentelemetry/proto/collector/profiles/v1development";
import { PusherService } from "@hearth/proto/push/v1";
import { QuerierService } from "@hearth/proto/querier/v1";
import { systemClock } from "@hearth/runtime";
import { buildPprof } from "@hearth/testing";

import { goldenFlags, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const TIMEOUT_MS = 180_000;
const TENANT = { "x-scope-orgid": "large" };
const MIB = 2 ** 20;
const nowMs = systemClock.nowMs();
/**
 * The number of samples in each profile. Every sample has a unique function name, and we pad the
 * names to bring the profile to the desired size.
 */
const SAMPLES = 10_000;

/**
 * Tests the largest requests that legitimate clients send. The distributor and query frontend run
 * in one process and the storage services in another, so the large profiles and query results also
 * have to pass through internal RPCs.
 */
describe("large requests", () => {
  const folder = temporaryFolder("large-requests");
  const started: ServerProcess[] = [];
  let url: string;

  beforeAll(async () => {
    const storageComponents = ["metastore", "segment-writer", "query-backend", "compaction-worker"];
    const { rpcAddress } = await startComponents(storageComponents);
    const addresses = ["metastore", "segment-writer", "query-backend"].map(
      (component) => `-${component}.address=${rpcAddress}`,
    );
    url = (await startComponents(["distributor", "query-frontend"], ...addresses)).url;
  }, TIMEOUT_MS);

  afterAll(async () => {
    for (const server of started.reverse()) await server[Symbol.asyncDispose]();
    folder.remove();
  });

  async function startComponents(
    components: readonly string[],
    ...addresses: string[]
  ): Promise<ServerProcess> {
    // Raise the push timeout, because the default can be too short on a busy machine.
    const flags = [
      ...goldenFlags,
      "-distributor.push.timeout=120s",
      `-target=${components.join()}`,
      ...addresses,
    ];
    const server = await ServerProcess.start({ dir: folder.path, flags });
    started.push(server);
    return server;
  }

  const connectJson = () =>
    createConnectTransport({ baseUrl: url, httpVersion: "1.1", useBinaryFormat: false });
  const connect = () => createConnectTransport({ baseUrl: url, httpVersion: "1.1" });
  const grpc = () => createGrpcTransport({ baseUrl: url });

  it.each([
    { name: "one profile of 4 MiB in JSON", transport: connectJson, profiles: 1 },
    { name: "60 MiB of profiles in protobuf", transport: connect, profiles: 15 },
    { name: "60 MiB of profiles over gRPC", transport: grpc, profiles: 15 },
  ])(
    "a push of $name is stored",
    async ({ name, transport, profiles }) => {
      await push(transport(), name, profiles);
      expect(await storedSamples(name)).toBe(profiles * SAMPLES);
    },
    TIMEOUT_MS,
  );

  it.each([
    {
      name: "20 MiB in protobuf",
      send: (request: ExportProfilesServiceRequest) =>
        post("application/x-protobuf", toBinary(ExportProfilesServiceRequestSchema, request)),
    },
    {
      name: "20 MiB in JSON",
      send: (request: ExportProfilesServiceRequest) =>
        post("application/json", toJsonString(ExportProfilesServiceRequestSchema, request)),
    },
    {
      name: "20 MiB over gRPC",
      send: async (request: ExportProfilesServiceRequest) =>
        void (await createClient(ProfilesService, grpc()).export(request, { headers: TENANT })),
    },
  ])(
    "an OpenTelemetry export of $name is stored",
    async ({ name, send }) => {
      await send(exportOf(name));
      expect(await storedSamples(name)).toBe(SAMPLES);
    },
    TIMEOUT_MS,
  );

  it(
    "a recording of 20 MiB is split and stored",
    async () => {
      const body = functionNames(20 * MIB)
        .map((name) => `main;${name} 1\n`)
        .join("");
      const query = `name=recording&sampleRate=1000000000&from=${nowMs}`;
      expect(await fetch(`${url}/ingest?${query}`, { method: "POST", headers: TENANT, body })).toHaveProperty(
        "status",
        200,
      );
      expect(await storedSamples("recording")).toBe(SAMPLES);
    },
    TIMEOUT_MS,
  );

  async function post(type: string, body: string | Uint8Array): Promise<void> {
    const response = await fetch(`${url}/v1development/profiles`, {
      method: "POST",
      headers: { ...TENANT, "content-type": type },
      body: body as string | Uint8Array<ArrayBuffer>,
    });
    if (response.status !== 200)
      throw new Error(`responded with ${response.status}: ${await response.text()}`);
  }

  /**
   * Returns the number of samples stored for a service. This function fetches the entire merged
   * profile, so the response is as large as the pushed profile. Every pushed sample has the value
   * 1, so summing the values gives the count.
   */
  async function storedSamples(service: string): Promise<number> {
    const querier = createClient(QuerierService, grpc());
    const profile = await querier.selectMergeProfile(
      {
        profileTypeID: "process_cpu:cpu:nanoseconds:cpu:nanoseconds",
        labelSelector: `{service_name="${service}"}`,
        start: BigInt(nowMs - 60_000),
        end: BigInt(nowMs + 60_000),
      },
      { headers: TENANT },
    );
    return profile.sample.reduce((sum, { value }) => sum + Number(value[0]), 0);
  }
});

async function push(transport: Transport, service: string, profiles: number): Promise<void> {
  const rawProfile = pprofOf(4 * MIB - 1024);
  const series = Array.from({ length: profiles }, (_, n) => ({
    labels: Object.entries({ __name__: "process_cpu", service_name: service, n: String(n) }).map(
      ([name, value]) => ({ name, value }),
    ),
    samples: [{ rawProfile }],
  }));
  await createClient(PusherService, transport).push({ series }, { headers: TENANT });
}

/** Returns one function name per sample, padded so that the names add up to about `sizeBytes`. */
function functionNames(sizeBytes: number): string[] {
  const length = Math.floor(sizeBytes / SAMPLES);
  return Array.from({ length: SAMPLES }, (_, n) => `function-${n}-`.padEnd(length, "x"));
}

function pprofOf(sizeBytes: number): Uint8Array {
  /** The approximate encoded size of a sample, excluding its function name. */
  const overheadBytes = 50;
  return buildPprof({
    sampleTypes: [["cpu", "nanoseconds"]],
    periodType: ["cpu", "nanoseconds"],
    period: 1,
    timeNanos: BigInt(nowMs) * 1_000_000n,
    samples: functionNames(sizeBytes - SAMPLES * overheadBytes).map((name) => ({
      stack: [name, "main"],
      values: [1],
    })),
  });
}

function exportOf(service: string): ExportProfilesServiceRequest {
  const strings = ["", "cpu", "nanoseconds"];
  const names = functionNames(20 * MIB);
  const type = { typeStrindex: 1, unitStrindex: 2 };
  const each = <T>(make: (n: number) => T): T[] => names.map((_, index) => make(index + 1));
  return create(ExportProfilesServiceRequestSchema, {
    resourceProfiles: [
      {
        resource: {
          attributes: [{ key: "service.name", value: { value: { case: "stringValue", value: service } } }],
        },
        scopeProfiles: [
          {
            profiles: [
              {
                sampleType: type,
                periodType: type,
                period: 1n,
                timeUnixNano: BigInt(nowMs) * 1_000_000n,
                samples: each((stackIndex) => ({ stackIndex, values: [1n] })),
              },
            ],
          },
        ],
      },
    ],
    dictionary: {
      mappingTable: [{}],
      linkTable: [{}],
      attributeTable: [{}],
      stringTable: [...strings, ...names],
      functionTable: [{}, ...each((n) => ({ nameStrindex: strings.length + n - 1 }))],
      locationTable: [{}, ...each((functionIndex) => ({ lines: [{ functionIndex }] }))],
      stackTable: [{}, ...each((n) => ({ locationIndices: [n] }))],
    },
  });
}
