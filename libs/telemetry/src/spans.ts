import {
  type Attributes,
  type Context,
  context,
  isSpanContextValid,
  propagation,
  type Span,
  SpanKind,
  SpanStatusCode,
  trace,
} from "@opentelemetry/api";

const TRACER_NAME = "hearth";

/**
 * Runs `work`, such as an object store call or a merge stage, inside a new span. If `work` fails,
 * the error is recorded on the span and rethrown. The overhead is negligible when no tracing SDK is
 * loaded.
 */
export function withSpan<T>(
  name: string,
  attributes: Attributes,
  work: (span: Span) => Promise<T>,
): Promise<T> {
  return trace.getTracer(TRACER_NAME).startActiveSpan(name, { attributes }, (span) => settle(span, work));
}

export interface RequestOrigin {
  /** Returns a request header by its lower-case name. */
  readonly header: (name: string) => string | undefined;
  readonly attributes: Attributes;
}

/**
 * Like {@link withSpan}, but for an incoming request. If the request headers identify a trace, the
 * span joins that trace.
 */
export function withRequestSpan<T>(
  name: string,
  { header, attributes }: RequestOrigin,
  work: (span: Span) => Promise<T>,
): Promise<T> {
  const options = { kind: SpanKind.SERVER, attributes };
  const tracer = trace.getTracer(TRACER_NAME);
  return tracer.startActiveSpan(name, options, parentOf(header), (span) => settle(span, work));
}

/** The span of an incoming request. The caller must end the span explicitly. */
export interface RequestSpan {
  /**
   * Calls `work` with this span active. The span also stays active in any asynchronous operations
   * that `work` starts.
   */
  run(work: () => void): void;
  /**
   * Ends the span and records the response's HTTP status. A 5xx status marks the span as failed.
   */
  end(status: number): void;
}

/**
 * Starts a span for an incoming request. Use this instead of {@link withRequestSpan} when the whole
 * request cannot be wrapped in one function.
 */
export function startRequestSpan(name: string, { header, attributes }: RequestOrigin): RequestSpan {
  const parent = parentOf(header);
  const options = { kind: SpanKind.SERVER, attributes };
  const span = trace.getTracer(TRACER_NAME).startSpan(name, options, parent);
  return {
    run: (work) => context.with(trace.setSpan(parent, span), work),
    end(status) {
      span.setAttribute("http.response.status_code", status);
      if (status >= 500) span.setStatus({ code: SpanStatusCode.ERROR });
      span.end();
    },
  };
}

/**
 * Returns the headers that propagate the current trace to another process. The result is empty if
 * no trace is active.
 */
export function traceHeaders(): Record<string, string> {
  const headers: Record<string, string> = {};
  propagation.inject(context.active(), headers);
  return headers;
}

function parentOf(header: RequestOrigin["header"]): Context {
  return propagation.extract(context.active(), header, { get: (get, name) => get(name), keys: () => [] });
}

async function settle<T>(span: Span, work: (span: Span) => Promise<T>): Promise<T> {
  try {
    return await work(span);
  } catch (error) {
    span.recordException(error instanceof Error ? error : String(error));
    span.setStatus({
      code: SpanStatusCode.ERROR,
      message: error instanceof Error ? error.message : String(error),
    });
    throw error;
  } finally {
    span.end();
  }
}

/** Returns the ID of the current trace as 32 hex digits, or undefined if no trace is active. */
export function activeTraceId(): string | undefined {
  const context = trace.getActiveSpan()?.spanContext();
  return context && isSpanContextValid(context) ? context.traceId : undefined;
}
