import { FeatureFlagsService } from "@hearth/proto/capabilities/v1";
import { Version } from "@hearth/proto/version/v1";
import { implement, type ServiceRegistration } from "@hearth/rpc";

/** The requests are empty, and strangers may send them. */
const OPTIONS = { roles: "none", readMaxBytes: 64 * 2 ** 10 } as const;

/** Returns the services that tell clients which features and API version the server supports. */
export function clientFeatures(): readonly ServiceRegistration[] {
  return [
    implement(
      FeatureFlagsService,
      { getFeatureFlags: () => ({ featureFlags: [...FEATURE_FLAGS] }) },
      OPTIONS,
    ),
    implement(Version, { version: () => ({ QuerierAPI: 1n }) }, OPTIONS),
  ];
}

/**
 * The feature flags that are reported to clients, sorted by name. The ruler flags are off because
 * recording rules are stored but not evaluated.
 */
const FEATURE_FLAGS = [
  {
    name: "pyroscopeRuler",
    enabled: false,
    description: "Creates metrics from profiles with recording rules.",
  },
  {
    name: "pyroscopeRulerFunctions",
    enabled: false,
    description: "Creates metrics for single functions with recording rules.",
  },
  {
    name: "utf8LabelNames",
    enabled: false,
    description: "Allows any UTF-8 character in label names, for every client.",
  },
  { name: "v2StorageLayer", enabled: true, description: "Stores profiles in object storage." },
];
