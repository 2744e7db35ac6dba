import { Code, InvalidArgumentError, shorten } from "@hearth/errors";
import type { Clock } from "@hearth/runtime";
import { sendPlainError } from "@hearth/server";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { reportOf } from "../arrivals/arrival-recorder.ts";
import { delayResponses } from "../http/delay-responses.ts";
import {
  bodyOf,
  clientSignal,
  mirrorFor,
  readBodiesAsBytes,
  refuseByHeaders,
  tenantOf,
  type WriteRouteDeps,
} from "../http/write-request.ts";
import { bodyCopy, formCopy, type RequestCopy } from "../mirror/request-copy.ts";
import type { PushedProfile } from "../prepare/index.ts";
import { requestError } from "../push/push-outcome.ts";
import { UnreadableProfileError } from "../push/unreadable-profile-error.ts";
import { checkSupported, detectFormat, isForm } from "./formats.ts";
import { type IngestForm, parseForm, parseSampleTypeConfig } from "./ingest-form.ts";
import { parseIngestParameters, type IngestParameters } from "./ingest-parameters.ts";

export interface IngestRouteDeps extends WriteRouteDeps {
  readonly clock: Clock;
}

interface Upload {
  readonly profile: PushedProfile;
  readonly copyTo: (path: string) => RequestCopy;
}

/**
 * Registers `POST /ingest` and `POST /pyroscope/ingest`, the endpoints that SDKs upload profiles
 * to. Both take the profile's metadata as query parameters.
 */
export async function registerIngestRoutes(app: FastifyInstance, deps: IngestRouteDeps): Promise<void> {
  await app.register(async (scope) => {
    readBodiesAsBytes(scope, deps);
    delayResponses(scope, deps);
    refuseByHeaders(scope, deps);
    for (const path of ["/ingest", "/pyroscope/ingest"]) {
      scope.post(path, async (request, reply) => {
        try {
          await ingest(request, reply, deps);
          return reply.code(200).send();
        } catch (error) {
          if (!(error instanceof UnreadableProfileError)) throw error;
          return sendPlainError(reply, { status: 422, code: Code.Unknown, message: error.message });
        }
      });
    }
  });
}

async function ingest(request: FastifyRequest, reply: FastifyReply, deps: IngestRouteDeps): Promise<void> {
  const { distributor, clock } = deps;
  const tenant = tenantOf(request, deps);
  const { search, searchParams } = new URL(request.url, "http://localhost");
  const parameters = parseIngestParameters(searchParams, clock.nowNanos());
  const report = reportOf(request.raw);
  report.profiles = [{ labels: parameters.labels }];
  const signal = clientSignal(reply);
  const upload = await readProfile(
    request,
    parameters,
    {
      bodyBytes: distributor.maxBodyBytes(tenant),
      formBytes: distributor.maxFormBytes(tenant),
    },
    deps.clock,
  );
  if (upload === undefined) return;
  report.format = "pprof";
  const error = requestError(
    await distributor.push(tenant, [upload.profile], signal, report),
    () => "profile",
  );
  if (error) throw error;
  mirrorFor(request, deps)?.send(tenant, upload.copyTo(`/ingest${search}`));
}

/**
 * Reads the profile from the request body.
 *
 * @returns the upload, or undefined if the body is empty. In every format except pprof, an empty
 *   body is a valid profile with no stacks.
 * @throws {InvalidArgumentError} if a pprof body is empty, or if the format is not supported.
 */
async function readProfile(
  request: FastifyRequest,
  parameters: IngestParameters,
  limits: { readonly bodyBytes: number; readonly formBytes: number },
  clock: Clock,
): Promise<Upload | undefined> {
  const contentType = request.headers["content-type"] ?? "";
  const format = detectFormat(parameters.format, contentType);
  if (isForm(contentType)) {
    checkSupported(format, parameters.format);
    return formUpload(await parseForm(bodyOf(request, limits.formBytes), contentType, clock), parameters);
  }
  const body = bodyOf(request, limits.bodyBytes);
  const isCompressed = hasGzipEncoding(request.headers["content-encoding"]);
  if (body.length === 0 && format !== "pprof") return undefined;
  checkSupported(format, parameters.format);
  if (body.length === 0)
    throw new InvalidArgumentError("profile: body is empty, but format=pprof requires a profile");
  return {
    profile: { ...profileOf(parameters, body), hasGzipEncoding: isCompressed },
    copyTo: (path) => bodyCopy(path, request.headers, body),
  };
}

function formUpload(form: IngestForm, parameters: IngestParameters): Upload {
  if (form.prevProfile && form.prevProfile.length > 0) {
    throw new UnreadableProfileError(
      "prev_profile: cumulative profiles are not supported; update github.com/grafana/pyroscope-go",
    );
  }
  if (!form.profile || form.profile.length === 0) {
    throw new InvalidArgumentError(
      'profile: part is missing or empty; send the file in a part with name="profile" and a filename',
    );
  }
  return {
    profile: profileOf(parameters, form.profile, form.sampleTypeConfig),
    copyTo: (path) => formCopy(path, { profile: form.profile, sample_type_config: form.sampleTypeConfig }),
  };
}

function profileOf(
  { labels, spyName, fromNanos }: IngestParameters,
  body: Uint8Array,
  sampleTypeConfig?: Uint8Array,
): PushedProfile {
  const config = sampleTypeConfig && { sampleTypeConfig: parseSampleTypeConfig(sampleTypeConfig) };
  return { labels, body, ingest: { spyName, fromNanos, ...config } };
}

/**
 * Returns whether the `Content-Encoding` header specifies gzip. The body itself is decompressed
 * later, in a worker thread.
 *
 * @throws {InvalidArgumentError} if the encoding is not supported.
 */
function hasGzipEncoding(contentEncoding: string | undefined): boolean {
  const encoding = (contentEncoding ?? "identity").trim().toLowerCase();
  // `x-gzip` is a synonym for `gzip` (RFC 9110 §8.4.1.3).
  if (encoding === "gzip" || encoding === "x-gzip") return true;
  if (encoding === "identity" || encoding === "") return false;
  throw new InvalidArgumentError(
    `content-encoding is not supported: ${shorten(encoding)}; use gzip or identity`,
  );
}
