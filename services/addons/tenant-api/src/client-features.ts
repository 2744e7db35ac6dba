import { FeatureFlagsService } from "@hearth/proto/capabilities/v1";
import { Version } from "@hearth/proto/version/v1";
import { implement, type ServiceRegistration } from "@hearth/rpc";

/** The requests are empty, and unauthenticated clients may send them. */
const OPTIONS = { roles: "none", readMaxBytes: 64 * 2 ** 10 } as const;

/**
 * Returns the services that tell clients which features and API version the server supports.
 * `hasRuler` says whether recording rules, which create metrics from profiles, are enabled.
 */
export function clientFeatures({ hasRuler }: { readonly hasRuler: boolean }): readonly ServiceRegistration[] {
  return [
    implement(
      FeatureFlagsService,
      { getFeatureFlags: () => ({ featureFlags: featureFlags(hasRuler) }) },
      OPTIONS,
    ),
    implement(Version, { version: () => ({ QuerierAPI: 1n }) }, OPTIONS),
  ];
}

/** Returns the feature flags that are reported to clients, sorted by name. */
function featureFlags(hasRuler: boolean) {
  return [
    {
      name: "pyroscopeRuler",
      enabled: hasRuler,
      description: "Creates metrics from profiles with recording rules.",
    },
    {
      name: "pyroscopeRulerFunctions",
      enabled: hasRuler,
      description: "Creates metrics for single functions with recording rules.",
    },
    {
      name: "utf8LabelNames",
      enabled: false,
      description: "Allows any UTF-8 character in label names, for every client.",
    },
    { name: "v2StorageLayer", enabled: true, description: "Stores profiles in object storage." },
  ];
}
