/**
 * Connects small services (those that use Hearth as a client would, such as the ruler, which
 * evaluates recording rules) with the public APIs, through an internal RPC service called the
 * gateway. See docs/internals/small-services.md.
 */
import type { DescService } from "@bufbuild/protobuf";
import type { Transport } from "@connectrpc/connect";
import { FailedPreconditionError, invariant } from "@hearth/errors";
import { GatewayService } from "@hearth/proto/hearth/gateway/v1";
import { AnalysisService, ArrivalsService } from "@hearth/proto/hearth/v1";
import { PusherService } from "@hearth/proto/push/v1";
import { QuerierService } from "@hearth/proto/querier/v1";
import { RecordingRulesService, SettingsService } from "@hearth/proto/settings/v1";
import { callerTransport, metastoreClients } from "@hearth/rpc/clients";
import { gatewayService, componentCheck, type ReadinessCheck } from "@hearth/server";
import type { SmallServiceDeps } from "@hearth/server/small-service";
import { DEFAULT_TENANT } from "@hearth/tenancy";
import type { TenantStoreDeps } from "@hearth/tenant-store";
import { publicListener } from "../listeners.ts";
import type { ProcessContext } from "../process-context.ts";
import type { HearthSettings } from "../settings.ts";
import type { Component } from "./component.ts";

/** The public APIs that small services may call, by the component that serves them. */
const PROVIDERS = {
  "query-frontend": {
    addressIn: (settings: HearthSettings) => settings.smallServices.queryFrontendAddress,
    services: [QuerierService, AnalysisService, ArrivalsService, SettingsService, RecordingRulesService],
  },
  distributor: {
    addressIn: (settings: HearthSettings) => settings.addresses.distributor,
    services: [PusherService],
  },
} as const;

/** Adds the gateway, through which small services in any process call the APIs of `components`. */
export function addGateway(context: ProcessContext, components: readonly Component[]): void {
  const offered = new Set(Object.values(PROVIDERS).flatMap<DescService>(({ services }) => services));
  const services = components
    .flatMap((component) => component.publicServices ?? [])
    .filter(({ service }) => offered.has(service));
  if (services.length === 0) return;
  context.services.push(
    gatewayService(publicListener(context.settings), {
      services,
      callers: context.settings.process,
      clock: context.clock,
      logger: context.logger.child("server"),
      metrics: context.requestMetrics,
    }),
  );
}

interface ApiUser {
  readonly name: string;
  readonly calls: readonly (keyof typeof PROVIDERS)[];
}

/**
 * Connects to the public APIs of some components. It also returns the readiness checks for the
 * components that run in other processes. Call {@link addGateway} first.
 */
export async function connectPublicApis(
  context: ProcessContext,
  { name, calls }: ApiUser,
): Promise<{ publicApi: SmallServiceDeps["publicApi"]; checks: ReadinessCheck[] }> {
  const gateways = new Map<string, Transport>();
  const checks: ReadinessCheck[] = [];
  for (const component of calls) {
    const { addressIn, services } = PROVIDERS[component];
    const address = addressIn(context.settings);
    if (address === "" && !context.runs(component))
      throw new FailedPreconditionError(
        `the ${name} needs a ${component} in this process, or -${component}.address`,
      );
    const pool = context.runs(component) ? undefined : await context.openPool(address);
    const gateway = pool ?? context.inProcess();
    for (const { typeName } of services) gateways.set(typeName, gateway);
    const place = { name: component.replace("-", " "), address, flag: `-${component}.address` };
    if (pool) checks.push(componentCheck(pool, { ...place, service: GatewayService }));
  }
  const gatewayFor = (serviceName: string): Transport => {
    const gateway = gateways.get(serviceName);
    invariant(gateway, `the ${name} is not connected to ${serviceName}`);
    return gateway;
  };
  return { publicApi: (caller, onResponse) => callerTransport(caller, gatewayFor, onResponse), checks };
}

/** Returns the dependencies of a small service, and the checks of {@link connectPublicApis}. */
export async function connectSmallService(
  context: ProcessContext,
  { name, calls }: ApiUser,
): Promise<{ deps: SmallServiceDeps & TenantStoreDeps; checks: ReadinessCheck[] }> {
  const { addresses, process } = context.settings;
  const { publicApi, checks } = await connectPublicApis(context, { name, calls });
  await context.followDeletions();
  const metastore = metastoreClients(await context.transportTo("metastore", addresses.metastore));
  const deps: SmallServiceDeps & TenantStoreDeps = {
    ...context.shared,
    publicApi,
    async listTenants(signal) {
      const { tenants } = await metastore.tenants.getTenants({}, { signal });
      // The metastore's index may still hold other tenants from a time when multi-tenancy was
      // enabled.
      return tenants.filter((tenant) => process.multitenancyEnabled || tenant === DEFAULT_TENANT);
    },
    openObjectStore: () => context.openObjectStore(),
    tenantDeletions: context.tenantDeletions,
    logger: context.logger.child(name),
  };
  return { deps, checks };
}
