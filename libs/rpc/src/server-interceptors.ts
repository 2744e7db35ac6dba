import type { Interceptor } from "@connectrpc/connect";
import type { Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";

import { callMetricsInterceptor, type RequestMetrics } from "./call-metrics.ts";
import { deadlineInterceptor } from "./deadline-interceptor.ts";
import { errorInterceptor } from "./error-interceptor.ts";
import { traceInterceptor } from "./trace-interceptor.ts";

export interface ServerInterceptorOptions {
  readonly logger: Logger;
  readonly clock: Clock;
  /** The maximum duration of a unary call. */
  readonly maxDurationMs: number;
  /**
   * If set, each call is recorded in these metrics as an RPC. Set this only for internal calls,
   * because the server already counts public calls as HTTP requests.
   */
  readonly metrics?: RequestMetrics;
}

/** Returns the interceptors that wrap every RPC handler, outermost first. */
export function serverInterceptors(options: ServerInterceptorOptions): Interceptor[] {
  const { logger, clock, maxDurationMs, metrics } = options;
  return [
    ...(metrics ? [callMetricsInterceptor(metrics, clock)] : []),
    traceInterceptor(),
    errorInterceptor(logger),
    deadlineInterceptor(maxDurationMs),
  ];
}
