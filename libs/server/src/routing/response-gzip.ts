import { gzipCompression } from "@hearth/rpc";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

/**
 * The minimum size at which a response is compressed. Anything smaller already fits in one packet.
 */
const MIN_BYTES = 1400;

/**
 * Compresses the responses of plain HTTP routes if the client accepts gzip. RPC responses are
 * compressed by Connect instead.
 */
export function compressPlainResponses(app: FastifyInstance): void {
  app.addHook("onSend", async (request: FastifyRequest, reply: FastifyReply, payload: unknown) => {
    if (typeof payload !== "string" && !Buffer.isBuffer(payload)) return payload;
    if (Buffer.byteLength(payload) < MIN_BYTES || reply.hasHeader("content-encoding")) return payload;
    // WOFF2 fonts are compressed already.
    if (reply.getHeader("content-type") === "font/woff2") return payload;
    reply.header("Vary", "Accept-Encoding");
    if (!acceptsEncoding(request.headers["accept-encoding"], "gzip")) return payload;
    reply.header("Content-Encoding", "gzip").removeHeader("Content-Length");
    return gzipCompression.compress(typeof payload === "string" ? Buffer.from(payload) : payload);
  });
}

/**
 * Returns whether an `Accept-Encoding` header allows an encoding, either by name or through `*`. A
 * weight of `q=0` means that the encoding is not allowed.
 */
export function acceptsEncoding(header: string | string[] | undefined, encoding: string): boolean {
  const weights = new Map<string, number>();
  for (const item of String(header ?? "").split(",")) {
    const [name = "", ...parameters] = item.split(";").map((part) => part.trim().toLowerCase());
    const weight = parameters.find((parameter) => parameter.startsWith("q="));
    weights.set(name, weight === undefined ? 1 : Number(weight.slice(2)));
  }
  return (weights.get(encoding) ?? weights.get("*") ?? 0) > 0;
}
