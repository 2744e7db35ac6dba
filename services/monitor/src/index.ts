export { alertSettings, monitorSettings, type MonitorSettings } from "./config.ts";
export { MonitorService } from "./service.ts";
