export { mcpRoutes } from "./route.ts";
