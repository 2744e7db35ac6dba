import type { Transport } from "@connectrpc/connect";
import type { Clock } from "@hearth/runtime";
import type { Logger, MetricRegistry } from "@hearth/telemetry";
import type { Caller } from "@hearth/tenancy";

/**
 * The dependencies of a small service: a component that uses the public APIs on behalf of tenants,
 * such as the ruler, which evaluates recording rules. One that keeps state in the bucket also takes
 * `TenantStoreDeps`. See docs/internals/small-services.md.
 */
export interface SmallServiceDeps {
  /**
   * Returns a transport for calling the public APIs on behalf of `caller`. It is cheap to call.
   *
   * @param onResponse - is told the size of each response before it is decoded, and may throw.
   */
  readonly publicApi: (caller: Caller, onResponse?: (sizeBytes: number) => void) => Transport;
  /** Lists the tenants that have stored profiles. */
  readonly listTenants: (signal: AbortSignal) => Promise<readonly string[]>;
  readonly clock: Clock;
  readonly registry: MetricRegistry;
  readonly logger: Logger;
}
