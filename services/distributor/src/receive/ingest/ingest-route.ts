import { Code } from "@hearth/errors";
import type { Clock } from "@hearth/runtime";
import { clientSignal, needs, sendPlainError } from "@hearth/server";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { reportOf } from "../../arrivals/arrival-recorder.ts";
import { seriesLabels } from "../../prepare/recording/pushed-recording.ts";
import { type RecordingOutcome, requestError } from "../../push/push-outcome.ts";
import { UnreadableProfileError } from "../../errors.ts";
import {
  delayResponses,
  mirrorFor,
  readBodiesAsBytes,
  rejectByHeaders,
  tenantOf,
  throwWithReason,
  type WriteRouteDeps,
} from "../write-request.ts";
import { parseIngestParameters } from "./ingest-parameters.ts";
import { readUpload } from "./read-upload.ts";

export interface IngestRouteDeps extends WriteRouteDeps {
  readonly clock: Clock;
}

/**
 * Registers `POST /ingest` and `POST /pyroscope/ingest`, the endpoints that SDKs upload profiles
 * to. Both take the profile's metadata as query parameters.
 */
export async function registerIngestRoutes(app: FastifyInstance, deps: IngestRouteDeps): Promise<void> {
  await app.register(async (scope) => {
    readBodiesAsBytes(scope, deps);
    delayResponses(scope, deps);
    rejectByHeaders(scope, deps);
    for (const path of ["/ingest", "/pyroscope/ingest"]) {
      scope.post(path, needs("write"), async (request, reply) => {
        try {
          const warnings = await ingest(request, reply, deps);
          return reply.code(200).send(warnings.length > 0 ? { warnings } : undefined);
        } catch (error) {
          if (!(error instanceof UnreadableProfileError)) throwWithReason(error);
          const { message, rejection } = error;
          return sendPlainError(reply, { status: 422, code: Code.Unknown, message, rejection });
        }
      });
    }
  });
}

/** Stores the upload, and returns warnings about its content. */
async function ingest(
  request: FastifyRequest,
  reply: FastifyReply,
  deps: IngestRouteDeps,
): Promise<readonly string[]> {
  const { distributor, clock } = deps;
  const tenant = tenantOf(request);
  const { search, searchParams } = new URL(request.url, "http://localhost");
  const parameters = parseIngestParameters(
    searchParams,
    request.headers["content-type"] ?? "",
    clock.nowNanos(),
  );
  const report = reportOf(request.raw);
  report.profiles = [{ labels: seriesLabels(parameters.description) }];
  report.warnings = parameters.warnings;
  const signal = clientSignal(reply);
  const limits = { body: distributor.bodyLimit(tenant), pprofForm: distributor.pprofFormLimit(tenant) };
  const upload = await readUpload(request, parameters, limits, clock);
  if (upload === undefined) return [];
  if (upload.type === "pprof") report.format = "pprof";
  const mirror = mirrorFor(request, deps);
  const store = async (): Promise<RecordingOutcome> => {
    const outcome =
      upload.type === "pprof"
        ? {
            outcomes: await distributor.push(tenant, [upload.profile], signal, report),
            warnings: [],
            assumptions: [],
          }
        : await distributor.pushRecording(
            tenant,
            { ...upload.recording, isBodyTransferable: mirror === undefined },
            signal,
            report,
          );
    const error = requestError(outcome.outcomes, (index) => `profile ${index + 1}`);
    if (error) throw error;
    return outcome;
  };
  const stored = store();
  mirror?.follow(stored, { tenant, report, copy: () => upload.copyTo(`/ingest${search}`) });
  const { warnings, assumptions } = await stored;
  const { fromNanos, untilNanos } = parameters.description;
  if (fromNanos === undefined || untilNanos === undefined) return [...warnings, ...assumptions];
  // We take a request with both times to be from an agent. Like Pyroscope, we respond to its valid
  // uploads with an empty body, so the notes on which units we assumed go into a header.
  if (assumptions.length > 0) void reply.header("x-hearth-warning", assumptions.join("; "));
  return warnings;
}
