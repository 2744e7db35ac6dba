export { ConsoleService, type ConsoleDeps, metastorePages } from "./service.ts";
export { oidcSettings } from "./sign-in/oidc-settings.ts";
export { openSignIn } from "./sign-in/sign-in.ts";
export type { Member } from "./status/heartbeats.ts";
export type { Discovery, KnownProcess } from "./status/cluster-service.ts";
export type { ComponentName } from "./status/process-list.ts";
export { ProcessStatus } from "./status/process-status.ts";
export { uiRoutes } from "./ui/ui-routes.ts";
