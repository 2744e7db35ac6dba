import { adminServerSettings } from "./admin-server.ts";
import { loggingSettings } from "./logging.ts";
import { metricsSettings } from "./metrics.ts";
import { processSettings } from "./process.ts";
import { serverSettings } from "./server.ts";
import { storageSettings } from "./storage.ts";
import { tracingSettings } from "./tracing.ts";

/**
 * The schemas of the settings that all processes share. Service-specific schemas are added by the
 * code that assembles the process.
 */
export const sharedSchemas = {
  process: processSettings,
  server: serverSettings,
  adminServer: adminServerSettings,
  logging: loggingSettings,
  metrics: metricsSettings,
  tracing: tracingSettings,
  storage: storageSettings,
};
