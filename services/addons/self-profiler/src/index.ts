export { selfProfilingSettings } from "./config.ts";
export { SelfProfilerService } from "./service.ts";
