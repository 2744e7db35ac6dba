import type { IncomingMessage } from "node:http";
import { shorten, DomainError } from "@hearth/errors";
import type { Label } from "@hearth/labels";
import { ProfilesService } from "@hearth/proto/opentelemetry/proto/collector/profiles/v1development";
import { httpStatusOf, methodPath, retryAfterSeconds } from "@hearth/rpc";
import { clientSignal, HttpRejection, needs, noteFailure } from "@hearth/server";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { reportOf } from "../../arrivals/arrival-recorder.ts";
import { invalidRequest } from "../../errors.ts";
import type { ExportEncoding } from "../../prepare/otlp/decode-export.ts";
import { parseApplicationName } from "../ingest/ingest-parameters.ts";
import { exportCopy } from "../mirror.ts";
import {
  bodyOf,
  delayResponses,
  mirrorFor,
  readBodiesAsBytes,
  rejectByHeaders,
  tenantOf,
  throwWithReason,
  withRejection,
  type WriteRouteDeps,
} from "../write-request.ts";
import {
  checkProtocolVersion,
  compressionOf,
  encodeResponse,
  encodeStatus,
  encodingOf,
  mediaTypeOf,
  partialSuccessOf,
  VERSION_HEADER,
  type PartialSuccess,
} from "./protocol.ts";

/**
 * The URL path of the Export RPC. Clients may also send OTLP/HTTP requests to this path, and we
 * tell the two protocols apart by content type.
 */
const RPC_PATH = methodPath(ProfilesService.method.export);
const ENCODING = "otlpEncoding";

/** Registers the OTLP/HTTP handler for `/v1development/profiles` and the Export RPC's path. */
export async function registerOtlpRoutes(app: FastifyInstance, deps: WriteRouteDeps): Promise<void> {
  addEncodingConstraint(app);
  await app.register(async (scope) => {
    readBodiesAsBytes(scope, deps);
    delayResponses(scope, deps);
    rejectByHeaders(scope, deps);
    const handler = (request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> =>
      exportProfiles(request, reply, deps);
    scope.post("/v1development/profiles", needs("write"), handler);
    for (const encoding of ["protobuf", "json"] satisfies ExportEncoding[]) {
      scope.post(RPC_PATH, { ...needs("write"), constraints: { [ENCODING]: encoding } }, handler);
    }
  });
}

/**
 * Adds a Fastify constraint for routing requests by their encoding, as detected by {@link
 * encodingOf}. Routes without the constraint match any encoding.
 */
function addEncodingConstraint(app: FastifyInstance): void {
  if (app.hasConstraintStrategy(ENCODING)) return;
  app.addConstraintStrategy({
    name: ENCODING,
    storage: () => {
      const handlers = new Map<unknown, unknown>();
      return {
        get: (encoding: unknown) => handlers.get(encoding) ?? null,
        set: (encoding: unknown, handler: unknown) => void handlers.set(encoding, handler),
      };
    },
    deriveConstraint: (request: IncomingMessage) => encodingOf(request.headers["content-type"]),
  } as Parameters<FastifyInstance["addConstraintStrategy"]>[0]);
}

async function exportProfiles(
  request: FastifyRequest,
  reply: FastifyReply,
  deps: WriteRouteDeps,
): Promise<FastifyReply> {
  const encoding = encodingOf(request.headers["content-type"]);
  if (!encoding) throw unsupportedType(request.headers["content-type"]);
  try {
    const partialSuccess = await store(request, reply, encoding, deps);
    return await reply.type(mediaTypeOf(encoding)).send(encodeResponse(encoding, partialSuccess));
  } catch (error) {
    // Rethrow unexpected errors to the server's error handler, which logs them and hides the
    // details from the client.
    if (!(error instanceof DomainError)) throwWithReason(error);
    return sendStatus(reply, encoding, withRejection(error));
  }
}

async function store(
  request: FastifyRequest,
  reply: FastifyReply,
  encoding: ExportEncoding,
  deps: WriteRouteDeps,
): Promise<PartialSuccess | undefined> {
  checkProtocolVersion(request.headers[VERSION_HEADER]);
  const { distributor } = deps;
  const tenant = tenantOf(request);
  const [report, signal] = [reportOf(request.raw), clientSignal(reply)];
  const body = await bodyOf(request, distributor.bodyLimit(tenant));
  const compression = compressionOf(request.headers["content-encoding"]);
  const [name] = [(request.query as { name?: string | string[] }).name].flat();
  const pushed = { body, encoding, compression, defaultAttributes: defaultAttributesOf(name) };
  const stored = distributor.pushExport(tenant, pushed, signal, report).then(partialSuccessOf);
  mirrorFor(request, deps)?.follow(stored, {
    tenant,
    report,
    copy: () => exportCopy(request.headers, body, name),
  });
  return stored;
}

/** Sends an error as OTLP requires: as a `google.rpc.Status` in the encoding of the request. */
function sendStatus(reply: FastifyReply, encoding: ExportEncoding, error: DomainError): FastifyReply {
  noteFailure(reply.request.raw, error);
  if (error.retryAfterMs !== undefined) reply.header("Retry-After", retryAfterSeconds(error.retryAfterMs));
  return reply.code(httpStatusOf(error.code)).type(mediaTypeOf(encoding)).send(encodeStatus(encoding, error));
}

function unsupportedType(contentType: string | undefined): HttpRejection {
  return new HttpRejection(415, {
    reason: "unsupported_media_type",
    problem: `content-type is not supported: ${shorten(contentType ?? "none")}`,
    remedy: "use application/x-protobuf or application/json",
  });
}

/** The limit on labels in `name`. Each label is added to every resource of an export. */
const MAX_NAME_LABELS = 30;

/**
 * Turns the `name` parameter of an OTLP/HTTP request into default resource attributes. The Java
 * agent and async-profiler send no resource at all, so the URL is the one place where their users
 * can name the service. The syntax is that of `/ingest`: `service{key=value}`.
 *
 * @throws {RejectedError} if the name is malformed or has too many labels.
 */
function defaultAttributesOf(name: string | undefined): readonly Label[] {
  if (name === undefined) return [];
  const { service, tags } = parseApplicationName(name);
  if (tags.length > MAX_NAME_LABELS)
    throw invalidRequest(
      `name has ${tags.length} labels, and the limit is ${MAX_NAME_LABELS}`,
      "send fewer labels",
    );
  const tagged = tags.find((tag) => tag.name === "service_name" && tag.value !== "");
  return [{ name: "service.name", value: tagged?.value ?? service }, ...tags];
}
