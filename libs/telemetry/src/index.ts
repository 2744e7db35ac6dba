export { BoundedLabel } from "./bounded-label.ts";
export { buckets, linearBuckets } from "./buckets.ts";
export { buildInfoResponse, registerBuildInfo, type BuildInfo } from "./build-info.ts";
export { noopLogger, type LogEvent, type LogFields, type Logger } from "./logger.ts";
export {
  counter,
  gauge,
  histogram,
  LOOP_SAMPLE_MS,
  MetricRegistry,
  type MetricSelector,
  unprefixed,
  type Counter,
  type Gauge,
  type Histogram,
} from "./metrics.ts";
export {
  activeTraceId,
  startRequestSpan,
  traceHeaders,
  withRequestSpan,
  withSpan,
  type RequestSpan,
} from "./spans.ts";
export { startTracing } from "./tracing.ts";
export { planTracing, type TracingPlan } from "./tracing-plan.ts";
export { createLogger, type LogSink, type RootLogger } from "./winston-logger.ts";
