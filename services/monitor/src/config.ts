import { defineSettings, setting, type SettingsOf } from "@hearth/config";

export interface MonitorSettings extends SettingsOf<typeof monitorSettings> {
  /** The time limit for checking one tenant, which is that of a query. */
  readonly queryTimeoutMs: number;
}

/** The flags are named after the query frontend, because that is where the monitor usually runs. */
export const monitorSettings = defineSettings("Change monitor", {
  changeCheckIntervalMs: setting.durationMs({
    flag: "query-frontend.change-check-interval",
    default: "5m",
    doc: "Time between checks for lasting changes, which are exported as pyroscope_service_change_ratio. 0 turns the checks off.",
  }),
  changeCheckProfileTypes: setting.list({
    flag: "query-frontend.change-check-profile-types",
    default: ["process_cpu:cpu:nanoseconds:cpu:nanoseconds", "process_cpu:cpu:nanoseconds:wall:nanoseconds"],
    doc: "IDs of the profile types that are checked for lasting changes. The default is CPU time, including that of the Node.js SDK.",
  }),
});
