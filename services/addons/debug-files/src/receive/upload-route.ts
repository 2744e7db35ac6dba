import type { IncomingMessage } from "node:http";
import { CanceledError, Code, DomainError, FailedPreconditionError } from "@hearth/errors";
import { deadline, itemsUntilAborted, throwIfAborted } from "@hearth/runtime";
import { callerOf, clientSignal, needs, replaceReadTimeout, sendPlainError } from "@hearth/server";
import { tenantOfPush } from "@hearth/tenancy";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { buildOf, REQUEST_COST_BYTES, uploadTimeoutMs, type Uploads } from "./uploads.ts";

interface UploadRoute {
  Params: { gnuBuildId: string };
}

/** How long the connection stays open after a timeout, so that the client gets the explanation. */
const RESPONSE_MARGIN_MS = 10_000;

/** The `outcome` label of the upload metric, by error code. */
const OUTCOMES: ReadonlyMap<Code, string> = new Map([
  [Code.InvalidArgument, "invalid"],
  [Code.Unauthenticated, "invalid"],
  [Code.FailedPrecondition, "not_pending"],
  [Code.ResourceExhausted, "limited"],
  [Code.DeadlineExceeded, "timeout"],
  [Code.Canceled, "canceled"],
]);

class FileTooLargeError extends Error {
  override readonly name = "FileTooLargeError";
  readonly statusCode = 413;

  constructor(limitBytes: number) {
    super(
      `the file is too large: limit_bytes=${limitBytes}; reduce it with objcopy --only-keep-debug --compress-debug-sections, or raise -debug-info.max-upload-size`,
    );
  }
}

/** Registers the route that receives a file as the raw body of a request. */
export function registerUploadRoute(app: FastifyInstance, uploads: Uploads): void {
  app.post<UploadRoute>(
    "/debuginfo.v1alpha1.DebuginfoService/Upload/:gnuBuildId",
    needs("write"),
    async (request, reply) => {
      try {
        await upload(request, uploads, clientSignal(reply));
        uploads.metrics.uploads.inc({ outcome: "stored" });
        return reply.send();
      } catch (error) {
        uploads.metrics.uploads.inc({ outcome: outcomeOf(error) });
        // Read and discard the rest of the body, because many clients read the response only after
        // they have sent the whole body.
        request.raw
          .removeAllListeners("readable")
          .on("data", () => undefined)
          .resume();
        if (!(error instanceof FailedPreconditionError)) throw error;
        return sendPlainError(reply, { status: 412, code: error.code, message: error.message });
      }
    },
  );
}

async function upload(
  request: FastifyRequest<UploadRoute>,
  uploads: Uploads,
  client: AbortSignal,
): Promise<void> {
  const { settings, store, limits, clock } = uploads;
  const build = buildOf(tenantOfPush(callerOf(request.raw).requireTenants()), request.params);
  if (!settings.enabled)
    throw new FailedPreconditionError("uploads of debug information are disabled; set -debug-info.enabled");
  using _slot = limits.admit(build.tenant);
  const timeoutMs = uploadTimeoutMs(settings);
  using limit = deadline(timeoutMs, clock, client, "the upload (-debug-info.upload-timeout)");
  replaceReadTimeout(request.raw, timeoutMs + RESPONSE_MARGIN_MS, clock);
  const body = meteredBody(request.raw, build.tenant, uploads, limit.signal);
  await store.receive({ ...build, quotaBytes: limits.quotaBytes(build.tenant) }, body, limit.signal);
}

/** Yields the body while enforcing the size limit and charging the tenant. */
async function* meteredBody(
  request: IncomingMessage,
  tenant: string,
  { settings, limits, metrics }: Uploads,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const maxBytes = settings.maxUploadBytes || Infinity;
  limits.charge(tenant, REQUEST_COST_BYTES);
  if (Number(request.headers["content-length"]) > maxBytes) throw new FileTooLargeError(maxBytes);
  let sizeBytes = 0;
  for await (const chunk of wholeBody(request, signal)) {
    sizeBytes += chunk.length;
    limits.charge(tenant, chunk.length);
    metrics.receivedBytes.inc(chunk.length);
    if (sizeBytes > maxBytes) throw new FileTooLargeError(maxBytes);
    yield chunk;
  }
}

/** Yields the body's chunks, and throws if the body ends before all of it has arrived. */
async function* wholeBody(request: IncomingMessage, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  try {
    yield* itemsUntilAborted<Uint8Array>(request.iterator({ destroyOnReturn: false }), signal);
  } catch (cause) {
    throw new CanceledError("the client disconnected", { cause });
  }
  throwIfAborted(signal);
  // Node ends the body of an HTTP/2 request normally even if the client has reset the stream.
  if (request.aborted) throw new CanceledError("the client disconnected");
}

function outcomeOf(error: unknown): string {
  if (error instanceof FileTooLargeError) return "too_large";
  return (error instanceof DomainError ? OUTCOMES.get(error.code) : undefined) ?? "error";
}
