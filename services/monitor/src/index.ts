export { alertSettings, monitorSettings } from "./config.ts";
export { MonitorService } from "./service.ts";
