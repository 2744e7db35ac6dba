import type { Transport } from "@connectrpc/connect";
import type { Logger, MetricRegistry } from "@hearth/telemetry";
import type { Caller } from "@hearth/tenancy";

import type { TenantStoreDeps } from "./store/versioned-document.ts";

/**
 * All that a small service gets from its process. Such a service works for tenants through the
 * public APIs, and may keep state in the bucket. See docs/small-services.md.
 */
export interface SmallServiceDeps extends TenantStoreDeps {
  /** Returns a transport for calling the public APIs on behalf of `caller`. It is cheap to call. */
  readonly publicApi: (caller: Caller) => Transport;
  /** Lists the tenants that have stored profiles. */
  readonly listTenants: (signal: AbortSignal) => Promise<readonly string[]>;
  readonly registry: MetricRegistry;
  readonly logger: Logger;
}
