import {
  create,
  fromJson,
  ScalarType,
  toBinary,
  toJson,
  type DescField,
  type DescMessage,
  type DescMethod,
  type DescService,
  type JsonValue,
} from "@bufbuild/protobuf";
import { IndexService, MetadataQueryService, TenantService } from "@hearth/proto/hearth/metastore/v1";
import { QueryBackendService } from "@hearth/proto/hearth/query/v1";
import { SegmentWriterService } from "@hearth/proto/hearth/segmentwriter/v1";

import { publicServiceNames } from "../../../scripts/openapi/public-services.ts";
import { buildRequest } from "../../conformance/build-request.ts";
import { loadGoldenCases, type Step } from "../../conformance/golden-case.ts";

/**
 * A request that the fuzzer mutates. Most seeds are valid requests; the rest are deliberately
 * invalid ones from the golden cases.
 */
export interface Seed {
  readonly method: string;
  readonly path: string;
  /** The query string, without the leading question mark. */
  readonly query: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
}

/** Valid values for the string fields that require a specific format, keyed by field name. */
const TEXTS: Readonly<Record<string, string>> = {
  id: "01J2VJQPYDC160REPAD2VN88XN",
  ids: "01J2VJQPYDC160REPAD2VN88XN",
};
const MAX_NESTING = 5;

/**
 * The maximum body size of a seed request. Larger seeds are dropped, because they would only slow
 * the fuzzer down.
 */
const MAX_BODY_BYTES = 60_000;

/** The fuzzer calls every public service except these. */
const SKIPPED_SERVICES = new Set(["hearth.deletion.v1.ProfileDeletionService", "grpc.health.v1.Health"]);

const SERVICES: DescService[] = [];
// Jest cannot link concurrent imports that share a dependency, so we import one service at a time.
for (const name of publicServiceNames().sort()) {
  if (!SKIPPED_SERVICES.has(name)) SERVICES.push(await importService(name));
}

/** The RPC services that Hearth's components use to call each other. */
const INTERNAL_SERVICES: readonly DescService[] = [
  IndexService,
  MetadataQueryService,
  QueryBackendService,
  SegmentWriterService,
  TenantService,
];

/**
 * The command-line flag that makes a process run only the components that provide
 * `INTERNAL_SERVICES`. Such a process exposes these services on its internal RPC port.
 */
export const INTERNAL_TARGETS = "-target=metastore,segment-writer,query-backend";

/**
 * Pages that take no input other than the tenant. The fuzzer treats them all as a single endpoint.
 */
const FIXED_PAGES = [
  "/",
  "/ui/config",
  "/ui/pages",
  "/ready",
  "/metrics",
  "/api/v1/status/buildinfo",
  "/api/v1/status/config",
  "/api/v1/status/config/diff",
  "/api/v1/tenant_limits",
];
/** Matches the paths of recorded requests that deliberately target a nonexistent endpoint. */
const UNKNOWN = /nothing$|\.v9\./iu;
const PAGES = [
  "/api/v1/pgo?from=now-1h&until=now&service=app&selector=%7B%7D",
  "/api/v1/changes?from=now-1h&until=now&service=app&selector=%7B%7D",
  "/pyroscope/label-values?label=service_name",
  "/pyroscope/render?query=process_cpu%3Acpu%3Ananoseconds%3Acpu%3Ananoseconds%7Bservice_name%3D%22app%22%7D&from=now-1h&until=now&max-nodes=100&format=json",
  "/pyroscope/render-diff?leftQuery=process_cpu%3Acpu%3Ananoseconds%3Acpu%3Ananoseconds%7B%7D&leftFrom=now-2h&leftUntil=now-1h&rightQuery=process_cpu%3Acpu%3Ananoseconds%3Acpu%3Ananoseconds%7B%7D&rightFrom=now-1h&rightUntil=now",
];

/**
 * Returns the fuzzer's seed requests for the public API, grouped by endpoint. They cover every web
 * page, as well as every unary RPC method in each encoding. Most of the requests are taken from the
 * golden cases.
 */
export async function loadSeeds(): Promise<ReadonlyMap<string, readonly Seed[]>> {
  const steps = loadGoldenCases().flatMap(({ steps }) => steps);
  const recorded = await Promise.all(steps.map(seedOfStep));
  const calls = recorded.flatMap(encodings);
  const empty = SERVICES.flatMap((service) => service.methods.filter(isUnary).map(emptyCall));
  const pages = [...FIXED_PAGES, ...PAGES].map((page) => seedOf("GET", page, {}, new Uint8Array()));
  const all = [...calls, ...empty.flatMap(encodings), ...pages];
  return Map.groupBy(
    all.filter(({ body }) => body.length <= MAX_BODY_BYTES),
    endpointOf,
  );
}

/**
 * Generates the seed requests for the internal API, grouped by endpoint. Each method gets two
 * requests: one that is empty and one with every field populated.
 */
export function loadInternalSeeds(): ReadonlyMap<string, readonly Seed[]> {
  const methods = INTERNAL_SERVICES.flatMap(({ methods }) => methods);
  return Map.groupBy(
    methods.flatMap((method) => [emptyCall(method), filledCall(method)]).flatMap(encodings),
    endpointOf,
  );
}

/** Returns the endpoint that a seed request is sent to. */
function endpointOf({ path }: Seed): string {
  if (FIXED_PAGES.includes(path)) return "fixed pages";
  return UNKNOWN.test(path) ? "unknown" : path;
}

function seedOf(method: string, url: string, headers: Record<string, string>, body: Uint8Array): Seed {
  const [path = "", query = ""] = url.split("?");
  return { method, path, query, headers, body };
}

async function seedOfStep(step: Step): Promise<Seed> {
  const { method, path, headers, body } = buildRequest(step, "");
  const { "x-scope-orgid": _tenant, ...kept } = headers as Record<string, string>;
  // Use `Response` to serialize the body. It encodes form data just as a real request would,
  // including the multipart boundary.
  const encoded = new Response(body as ConstructorParameters<typeof Response>[0]);
  const type = body instanceof FormData ? { "content-type": encoded.headers.get("content-type") ?? "" } : {};
  return seedOf(method, path, { ...kept, ...type }, new Uint8Array(await encoded.arrayBuffer()));
}

function emptyCall(method: DescMethod): Seed {
  return callWith(method, toJson(method.input, create(method.input), { alwaysEmitImplicit: true }));
}

function filledCall(method: DescMethod): Seed {
  return callWith(method, filledJson(method.input, MAX_NESTING));
}

function callWith(method: DescMethod, message: unknown): Seed {
  const path = `/${method.parent.typeName}/${method.name}`;
  return seedOf("POST", path, { "content-type": "application/json" }, Buffer.from(JSON.stringify(message)));
}

/**
 * Returns a JSON message with every field populated. For a oneof, only the first alternative is
 * set.
 */
function filledJson(message: DescMessage, nesting: number): Record<string, unknown> {
  const chosen = message.fields.filter(
    (field) => field.oneof === undefined || field.oneof.fields[0] === field,
  );
  const filled = chosen.map((field) => [field.jsonName, filledField(field, nesting)] as const);
  return Object.fromEntries(filled.filter(([, value]) => value !== undefined));
}

function filledField(field: DescField, nesting: number): unknown {
  const value = filledValue(field, nesting);
  return field.fieldKind === "list" && value !== undefined ? [value, value] : value;
}

function filledValue(field: DescField, nesting: number): unknown {
  if (field.message) return nesting === 0 ? undefined : filledJson(field.message, nesting - 1);
  if (field.enum) return field.enum.values.at(-1)?.number;
  switch (field.scalar) {
    case ScalarType.STRING:
      return TEXTS[field.name] ?? "acme";
    case ScalarType.BYTES:
      return Buffer.alloc(16, 7).toString("base64");
    case ScalarType.BOOL:
      return true;
    default:
      return field.name.includes("time") ? 1_772_445_600_000 : 1;
  }
}

/**
 * Returns a seed together with its alternative encodings. An RPC request with a valid JSON body is
 * also encoded as binary protobuf and as gRPC-Web. Other seeds have no alternatives.
 */
function encodings(seed: Seed): Seed[] {
  const binary = binaryOf(seed);
  if (binary === undefined) return [seed];
  const as = (type: string, body: Uint8Array): Seed => ({
    ...seed,
    headers: { ...seed.headers, "content-type": type },
    body,
  });
  return [seed, as("application/proto", binary), as("application/grpc-web+proto", grpcFrame(binary))];
}

function binaryOf({ path, headers, body }: Seed): Uint8Array | undefined {
  const [, serviceName, methodName] = path.split("/");
  const service = [...SERVICES, ...INTERNAL_SERVICES].find(({ typeName }) => typeName === serviceName);
  const method = service?.methods.find(({ name }) => name === methodName);
  if (method === undefined || headers["content-type"] !== "application/json") return undefined;
  try {
    const json = JSON.parse(Buffer.from(body).toString()) as JsonValue;
    return toBinary(method.input, fromJson(method.input, json));
  } catch {
    // Some recorded requests are deliberately invalid, so they cannot be converted to binary.
    return undefined;
  }
}

function grpcFrame(message: Uint8Array): Uint8Array {
  const head = Buffer.alloc(5);
  head.writeUInt32BE(message.length, 1);
  return Buffer.concat([head, message]);
}

function isUnary(method: DescMethod): boolean {
  return method.methodKind === "unary";
}

async function importService(typeName: string): Promise<DescService> {
  const parts = typeName.split(".");
  const generated = (await import(`@hearth/proto/${parts.slice(0, -1).join("/")}`)) as Record<
    string,
    DescService
  >;
  return generated[parts.at(-1)!]!;
}
