import { defineSettings, setting } from "@hearth/config";
import { DomainError } from "@hearth/errors";
import { checkTenantId, DEFAULT_TENANT } from "@hearth/tenancy";

export const selfProfilingSettings = defineSettings(
  "Self-profiling",
  {
    enabled: setting.bool({
      flag: "self-profiling.enabled",
      default: false,
      category: "basic",
      doc: "Continuously profile this process, and store the profiles as the service hearth. A process without a distributor needs -distributor.address.",
    }),
    disablePush: setting.bool({
      flag: "self-profiling.disable-push",
      default: false,
      doc: "Overrides -self-profiling.enabled, so that nothing is stored. /debug/pprof still works.",
    }),
    tenantId: setting.string({
      flag: "self-profiling.tenant-id",
      default: DEFAULT_TENANT,
      doc: "The tenant that gets the profiles of this process. It is ignored without multi-tenancy.",
    }),
  },
  ({ tenantId }) => tenantProblems(tenantId),
);

/** An empty ID is Pyroscope's default, and stands for the default tenant. */
function tenantProblems(tenantId: string): string[] {
  try {
    if (tenantId !== "") checkTenantId(tenantId);
    return [];
  } catch (error) {
    if (!(error instanceof DomainError)) throw error;
    return [`-self-profiling.tenant-id is invalid: ${error.message}`];
  }
}
