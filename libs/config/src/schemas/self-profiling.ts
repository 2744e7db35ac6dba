import { defineSettings, setting } from "../setting.ts";

export const selfProfilingSettings = defineSettings("Self-profiling", {
  disablePush: setting.bool({
    flag: "self-profiling.disable-push",
    default: false,
    common: true,
    doc: "Accepted for compatibility, and has no effect: Hearth does not profile itself.",
  }),
});
