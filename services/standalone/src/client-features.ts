import { FeatureFlagsService } from "@hearth/proto/capabilities/v1";
import { RecordingRulesService, SettingsService } from "@hearth/proto/settings/v1";
import { Version } from "@hearth/proto/version/v1";
import { implement, type ServiceRegistration } from "@hearth/rpc";

/**
 * Returns stubs for the non-query services that Grafana's Profiles Drilldown calls. Drilldown shows
 * an error if any of these calls fails, so the stubs return valid responses: no saved settings, no
 * recording rules and a fixed list of feature flags. Methods that modify state still return
 * `unimplemented`.
 */
export function clientFeatures(): readonly ServiceRegistration[] {
  return [
    implement(SettingsService, { get: () => ({}) }),
    implement(RecordingRulesService, { listRecordingRules: () => ({}) }),
    implement(FeatureFlagsService, { getFeatureFlags: () => ({ featureFlags: [...FEATURE_FLAGS] }) }),
    implement(Version, { version: () => ({ QuerierAPI: 1n }) }),
  ];
}

/** The feature flags that are reported to clients, sorted by name. */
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
