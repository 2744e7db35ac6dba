import type { IncomingMessage } from "node:http";
import { isIP } from "node:net";
import { ProfilesService } from "@hearth/proto/opentelemetry/proto/collector/profiles/v1development";
import { PusherService } from "@hearth/proto/push/v1";
import { methodPath } from "@hearth/rpc";
import type { Origin } from "./build-arrival.ts";
import type { ArrivalReport } from "./report.ts";

const ENDPOINTS: ReadonlyMap<string, Pick<Origin, "endpoint" | "format">> = new Map([
  [methodPath(PusherService.method.push), { endpoint: "push", format: "pprof" }],
  ["/ingest", { endpoint: "ingest", format: "" }],
  ["/pyroscope/ingest", { endpoint: "ingest", format: "" }],
  ["/v1development/profiles", { endpoint: "otlp-http", format: "otlp" }],
  [methodPath(ProfilesService.method.export), { endpoint: "otlp-http", format: "otlp" }],
]);

/** The origin of the profiles that Hearth has scraped, or has recorded of itself. */
export const INTERNAL_ORIGIN: Origin = {
  endpoint: "internal",
  format: "pprof",
  address: "",
  forwardedFor: "",
  userAgent: "",
};

/**
 * Returns the origin of a request, or undefined if `path` does not receive profiles. We record only
 * selected headers and never the URL, because the rest may contain credentials.
 */
export function originOf({ headers, socket }: IncomingMessage, path: string): Origin | undefined {
  const known = ENDPOINTS.get(path);
  if (known === undefined) return undefined;
  const isOtlpGrpc = known.format === "otlp" && headers["content-type"]?.startsWith("application/grpc");
  const forwardedFor = headers["x-forwarded-for"]?.toString().split(",", 1)[0]?.trim() ?? "";
  return {
    endpoint: isOtlpGrpc ? "otlp-grpc" : known.endpoint,
    format: known.format,
    address: socket.remoteAddress?.replace(/^::ffff:/u, "") ?? "",
    forwardedFor: isIP(forwardedFor) === 0 ? "" : forwardedFor,
    userAgent: headers["user-agent"] ?? "",
  };
}

/**
 * Returns the service and format that an `/ingest` URL states. We need these to describe a request
 * that was rejected before its parameters were parsed, or whose parameters are invalid.
 */
export function statedInUrl(url: string): ArrivalReport {
  const query = new URLSearchParams(url.slice(url.indexOf("?") + 1));
  const service = query.get("name")?.split("{", 1)[0]?.trim();
  return {
    format: query.get("format") ?? "",
    profiles: [{ labels: service ? [{ name: "service_name", value: service }] : [] }],
  };
}
