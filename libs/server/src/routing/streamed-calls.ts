import { Code, ConnectError, type ContextValues } from "@connectrpc/connect";
import { universalRequestFromNodeRequest, universalResponseToNodeResponse } from "@connectrpc/connect-node";
import type { UniversalHandler } from "@connectrpc/connect/protocol";
import type { FastifyReply, FastifyRequest } from "fastify";

interface Call {
  readonly request: FastifyRequest;
  readonly reply: FastifyReply;
  readonly contextValues: ContextValues;
}

/**
 * Handles a call of any protocol, and streams its request and its response. Connect's plugin for
 * Fastify does the same, but prints a stack trace whenever a client hangs up during the response.
 */
export async function answerStreamedCall(
  handler: UniversalHandler,
  { request, reply, contextValues }: Call,
): Promise<void> {
  const { raw } = reply;
  try {
    const response = await handler(
      universalRequestFromNodeRequest(request.raw, raw, undefined, contextValues),
    );
    // Fastify would only add its headers in `reply.send`, which we bypass.
    for (const [name, value] of Object.entries(reply.getHeaders()))
      if (value !== undefined) raw.setHeader(name, value);
    await universalResponseToNodeResponse(response, raw);
  } catch (error) {
    // A handler's errors are part of its response, so after the headers only a write can fail.
    const isClientGone = raw.headersSent || ConnectError.from(error).code === Code.Aborted;
    if (!isClientGone) throw error;
  }
}
