/**
 * The tracing settings read from the standard `OTEL_…` environment variables. Settings for reaching
 * the collector are not included, because the exporter reads them itself.
 */
export interface TracingPlan {
  readonly sampler: SamplerPlan;
  /** Warnings about unsupported settings, to be logged. */
  readonly warnings: readonly string[];
}

export interface SamplerPlan {
  /** The fraction of new traces to sample, from 0 to 1. */
  readonly ratio: number;
  /**
   * Whether to follow the caller's sampling decision for traces that started in another process.
   */
  readonly followsParent: boolean;
}

export type Environment = Readonly<Record<string, string | undefined>>;

const DEFAULT_SAMPLER = "parentbased_always_on";

/**
 * Reads the tracing settings from the standard OpenTelemetry environment variables.
 *
 * @returns undefined if the SDK is disabled or no destination for spans is configured. No spans are
 *   created in that case.
 */
export function planTracing(env: Environment): TracingPlan | undefined {
  const warnings: string[] = [];
  if (env["OTEL_SDK_DISABLED"]?.toLowerCase() === "true" || !namesDestination(env)) return undefined;
  const protocol = env["OTEL_EXPORTER_OTLP_TRACES_PROTOCOL"] ?? env["OTEL_EXPORTER_OTLP_PROTOCOL"];
  if (protocol !== undefined && protocol !== "" && protocol !== "http/protobuf") {
    warnings.push(`unsupported protocol, using http/protobuf: OTEL_EXPORTER_OTLP_PROTOCOL=${protocol}`);
  }
  return { sampler: planSampler(env, warnings), warnings };
}

/**
 * Returns whether the environment configures a destination for spans. We only support OTLP, so any
 * other exporter is ignored.
 */
function namesDestination(env: Environment): boolean {
  const exporter = env["OTEL_TRACES_EXPORTER"] ?? "";
  if (exporter !== "") return exporter.split(",").some((name) => name.trim() === "otlp");
  const endpoints = [env["OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"], env["OTEL_EXPORTER_OTLP_ENDPOINT"]];
  return endpoints.some((endpoint) => endpoint !== undefined && endpoint !== "");
}

function planSampler(env: Environment, warnings: string[]): SamplerPlan {
  const name = env["OTEL_TRACES_SAMPLER"] || DEFAULT_SAMPLER;
  const followsParent = name.startsWith("parentbased_");
  switch (name.replace(/^parentbased_/u, "")) {
    case "always_on":
      return { ratio: 1, followsParent };
    case "always_off":
      return { ratio: 0, followsParent };
    case "traceidratio":
      return { ratio: ratioOf(env["OTEL_TRACES_SAMPLER_ARG"], warnings), followsParent };
    default:
      warnings.push(`unknown sampler, using ${DEFAULT_SAMPLER}: OTEL_TRACES_SAMPLER=${name}`);
      return { ratio: 1, followsParent: true };
  }
}

function ratioOf(text: string | undefined, warnings: string[]): number {
  if (text === undefined || text === "") return 1;
  const ratio = Number(text);
  if (ratio >= 0 && ratio <= 1) return ratio;
  warnings.push(`ratio must be between 0 and 1, using 1: OTEL_TRACES_SAMPLER_ARG=${text}`);
  return 1;
}
