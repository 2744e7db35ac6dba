import { create } from "@bufbuild/protobuf";
import { type Client, createClient, type Transport } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import {
  type PushRequest,
  PushRequestSchema,
  SegmentWriterService,
} from "@hearth/proto/hearth/segmentwriter/v1";
import {
  implement,
  inProcessTransport,
  requestMetrics,
  serverInterceptors,
  undiciTransport,
} from "@hearth/rpc";
import { systemClock } from "@hearth/runtime";
import { createServer, defaultLimits, HealthStatus } from "@hearth/server";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { bench, group } from "mitata";

/**
 * The number of concurrent calls, chosen to resemble the traffic from a distributor to a segment
 * writer.
 */
const CONCURRENCY = 32;

/**
 * Measures a unary call between Hearth's own services over different transports. Client and server
 * are in the same process.
 */
export async function register(): Promise<void> {
  const services = [implement(SegmentWriterService, { push: () => ({}) })];
  const metrics = requestMetrics(new MetricRegistry());
  const interceptors = serverInterceptors({
    logger: noopLogger,
    clock: systemClock,
    maxDurationMs: 30_000,
    metrics,
  });
  const server = createServer(
    {
      host: "127.0.0.1",
      port: 0,
      pathPrefix: "",
      // Use a short idle timeout, so that idle connections do not keep the process alive after the
      // last benchmark.
      limits: { ...defaultLimits, idleTimeoutMs: 1_000 },
      readMaxBytes: 1 << 20,
      maxCallMs: 30_000,
      gracefulShutdownTimeoutMs: 0,
    },
    {
      clock: systemClock,
      logger: noopLogger,
      metrics,
      health: new HealthStatus(),
      services,
      routes: [],
    },
  );
  await server.listen();
  server.unref();
  const baseUrl = `http://127.0.0.1:${server.port}`;
  const transports: [string, Transport][] = [
    ["in process", inProcessTransport(services, interceptors)],
    ["Hearth's client", hearthTransport(baseUrl)],
    ["Connect's client over HTTP/1.1", connectTransport(baseUrl, "1.1")],
    ["Connect's client over HTTP/2", connectTransport(baseUrl, "2")],
  ];
  for (const [size, sizeBytes] of [
    ["1 KB", 1_000],
    ["100 KB", 100_000],
  ] as const) {
    const request = create(PushRequestSchema, { batches: [{ columns: new Uint8Array(sizeBytes) }] });
    group(`${CONCURRENCY} concurrent calls with ${size}`, () => {
      for (const [name, transport] of transports) {
        const client = createClient(SegmentWriterService, transport);
        bench(name, () => callConcurrently(client, request));
      }
    });
  }
}

async function callConcurrently(
  client: Client<typeof SegmentWriterService>,
  request: PushRequest,
): Promise<void> {
  await Promise.all(Array.from({ length: CONCURRENCY }, () => client.push(request)));
}

function hearthTransport(origin: string): Transport {
  return undiciTransport({
    origin,
    maxConnections: CONCURRENCY,
    connectTimeoutMs: 1_000,
    defaultTimeoutMs: 30_000,
    readMaxBytes: 1 << 20,
  });
}

function connectTransport(baseUrl: string, httpVersion: "1.1" | "2"): Transport {
  return createConnectTransport({ baseUrl, httpVersion, acceptCompression: [] });
}
