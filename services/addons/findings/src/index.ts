export { alertSettings, findingsSettings } from "./config.ts";
export { MonitorService } from "./monitor/monitor.ts";
export { FindingsService } from "./service.ts";
