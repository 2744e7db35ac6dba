/** Sends the same profile by each protocol, and reads errors as that protocol's clients do. */
import {
  create,
  createRegistry,
  fromBinary,
  fromJsonString,
  toBinary,
  toJsonString,
} from "@bufbuild/protobuf";
import { anyUnpack } from "@bufbuild/protobuf/wkt";
import { ConnectError } from "@connectrpc/connect";
import { errorFromJsonBytes } from "@connectrpc/connect/protocol-connect";
import { findTrailerError } from "@connectrpc/connect/protocol-grpc";
import { trailerParse } from "@connectrpc/connect/protocol-grpc-web";
import {
  ErrorInfoSchema,
  RetryInfoSchema,
  StatusSchema,
  type ErrorInfo,
  type Status,
} from "@hearth/proto/google/rpc";
import {
  ExportProfilesServiceRequestSchema,
  type ExportProfilesServiceRequest,
} from "@hearth/proto/opentelemetry/proto/collector/profiles/v1development";
import { PushRequestSchema } from "@hearth/proto/push/v1";
import { buildPprof } from "@hearth/testing";

import type { PushedProfile } from "../../src/prepare/pprof/prepare-input.ts";
import { NOW_NANOS } from "./fakes.ts";
import { EXPORT, PUSH, type RawResponse, type Sent } from "./server.ts";

type LabelValues = Readonly<Record<string, string>>;

/** A CPU profile, in terms that all protocols have. By default, it has one sample. */
export interface Sketch {
  readonly service?: string;
  readonly sampleType?: string;
  readonly periodType?: string;
  /** The labels of the whole profile, which are resource attributes in OTLP. */
  readonly labels?: LabelValues;
  readonly timeNanos?: bigint;
  /** Each stack lists its functions from the root, as in `main;work`. */
  readonly samples?: readonly {
    readonly stack: string;
    readonly value: number;
    readonly labels?: LabelValues;
  }[];
}

export interface WireError {
  readonly message: string;
  readonly info: ErrorInfo | undefined;
}

export interface Protocol {
  readonly name: string;
  readonly endpoint: "push" | "ingest" | "otlp";
  encode(sketch: Sketch): Sent;
  /** Returns the error in a response, or undefined if the request succeeded. */
  errorOf(response: RawResponse): WireError | undefined;
}

const DEFAULTS: Required<Sketch> = {
  service: "api",
  sampleType: "cpu",
  periodType: "cpu",
  labels: {},
  timeNanos: NOW_NANOS,
  samples: [{ stack: "main;work", value: 5 }],
};

export const push = pushAs("Push over Connect", "application/proto", connectError);

export const ingest: Protocol = {
  name: "/ingest",
  endpoint: "ingest",
  encode(sketch) {
    const { service, labels } = { ...DEFAULTS, ...sketch };
    const tags = Object.entries(labels).map(([name, value]) => `${name}=${value}`);
    const query = new URLSearchParams({ name: `${service}{${tags.join()}}`, format: "pprof" });
    return { path: `/ingest?${query.toString()}`, type: "application/octet-stream", body: pprofOf(sketch) };
  },
  errorOf: connectError,
};

export const otlp: Protocol = {
  name: "OTLP over HTTP",
  endpoint: "otlp",
  encode: (sketch) => ({
    path: "/v1development/profiles",
    type: "application/x-protobuf",
    body: toBinary(ExportProfilesServiceRequestSchema, exportOf(sketch)),
  }),
  errorOf: (response) => otlpError(response, (body) => fromBinary(StatusSchema, body)),
};

export const PROTOCOLS: readonly Protocol[] = [
  push,
  pushAs("Push over gRPC", "application/grpc", ({ headers }) => wireError(findTrailerError(headers))),
  pushAs("Push over gRPC-Web", "application/grpc-web", ({ body }) =>
    body[0] === 0 ? undefined : wireError(findTrailerError(trailerParse(body.subarray(5)))),
  ),
  ingest,
  otlp,
  {
    name: "OTLP over HTTP in JSON",
    endpoint: "otlp",
    encode: (sketch) => ({
      path: "/v1development/profiles",
      type: "application/json",
      body: Buffer.from(toJsonString(ExportProfilesServiceRequestSchema, exportOf(sketch))),
    }),
    errorOf(response) {
      const registry = createRegistry(ErrorInfoSchema, RetryInfoSchema);
      return otlpError(response, (body) => fromJsonString(StatusSchema, textOf(body), { registry }));
    },
  },
  {
    name: "OTLP over gRPC",
    endpoint: "otlp",
    encode: (sketch) => ({ ...otlp.encode(sketch), path: EXPORT, type: "application/grpc" }),
    errorOf: ({ headers }) => wireError(findTrailerError(headers)),
  },
];

export function pushOf(...profiles: PushedProfile[]): Uint8Array {
  const series = profiles.map(({ labels, body }) => ({
    labels: [...labels],
    samples: [{ rawProfile: body }],
  }));
  return toBinary(PushRequestSchema, create(PushRequestSchema, { series }));
}

function pushAs(name: string, type: string, errorOf: Protocol["errorOf"]): Protocol {
  const encode = (sketch: Sketch): Sent => {
    const { service, labels } = { ...DEFAULTS, ...sketch };
    const pairs = Object.entries({ __name__: "process_cpu", service_name: service, ...labels });
    const profile = { labels: pairs.map(([key, value]) => ({ name: key, value })), body: pprofOf(sketch) };
    return { path: PUSH, type, body: pushOf(profile) };
  };
  return { name, endpoint: "push", encode, errorOf };
}

export function pprofOf(sketch: Sketch): Uint8Array {
  const { sampleType, periodType, timeNanos, samples } = { ...DEFAULTS, ...sketch };
  return buildPprof({
    sampleTypes: [[sampleType, "nanoseconds"]],
    periodType: [periodType, "nanoseconds"],
    period: 10,
    timeNanos,
    samples: samples.map(({ stack, value, labels = {} }) => ({
      stack: stack.split(";").reverse(),
      values: [value],
      labels,
    })),
  });
}

function exportOf(sketch: Sketch): ExportProfilesServiceRequest {
  const { service, sampleType, periodType, labels, timeNanos, samples } = { ...DEFAULTS, ...sketch };
  const strings = [""];
  const indexOf = (text: string): number =>
    strings.includes(text) ? strings.indexOf(text) : strings.push(text) - 1;
  const valueOf = (value: string) => ({ value: { case: "stringValue" as const, value } });
  const names = [...new Set(samples.flatMap(({ stack }) => stack.split(";")))];
  const attributeTable: { keyStrindex?: number; value?: ReturnType<typeof valueOf> }[] = [{}];
  const profile = {
    sampleType: { typeStrindex: indexOf(sampleType), unitStrindex: indexOf("nanoseconds") },
    periodType: { typeStrindex: indexOf(periodType), unitStrindex: indexOf("nanoseconds") },
    period: 10n,
    timeUnixNano: timeNanos,
    samples: samples.map((sample, index) => ({
      stackIndex: index + 1,
      values: [BigInt(sample.value)],
      attributeIndices: Object.entries(sample.labels ?? {}).map(
        ([key, value]) => attributeTable.push({ keyStrindex: indexOf(key), value: valueOf(value) }) - 1,
      ),
    })),
  };
  const attributes = Object.entries({ "service.name": service, ...labels }).map(([key, value]) => ({
    key,
    value: valueOf(value),
  }));
  const stacks = samples.map(({ stack }) => ({
    locationIndices: stack
      .split(";")
      .reverse()
      .map((name) => names.indexOf(name) + 1),
  }));
  return create(ExportProfilesServiceRequestSchema, {
    resourceProfiles: [{ resource: { attributes }, scopeProfiles: [{ profiles: [profile] }] }],
    dictionary: {
      mappingTable: [{}],
      functionTable: [{}, ...names.map((name) => ({ nameStrindex: indexOf(name) }))],
      locationTable: [{}, ...names.map((_, index) => ({ lines: [{ functionIndex: index + 1 }] }))],
      stackTable: [{}, ...stacks],
      attributeTable,
      stringTable: strings,
    },
  });
}

function connectError({ status, body }: RawResponse): WireError | undefined {
  if (status === 200) return undefined;
  return wireError(errorFromJsonBytes(body, undefined, new ConnectError(textOf(body))));
}

function wireError(error: ConnectError | undefined): WireError | undefined {
  return error && { message: error.rawMessage, info: error.findDetails(ErrorInfoSchema)[0] };
}

/** OTLP over HTTP responds with these statuses in the form of Connect, not with a `Status`. */
const PLAIN_STATUSES = new Set([401, 403, 413, 415, 500]);

function otlpError(response: RawResponse, decode: (body: Uint8Array) => Status): WireError | undefined {
  if (response.status === 200 || PLAIN_STATUSES.has(response.status)) return connectError(response);
  const { message, details } = decode(response.body);
  return { message, info: details.map((any) => anyUnpack(any, ErrorInfoSchema)).find(Boolean) };
}

function textOf(body: Uint8Array): string {
  return new TextDecoder().decode(body);
}
