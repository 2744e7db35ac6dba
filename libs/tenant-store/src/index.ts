export { TenantSettings, type TenantSetting } from "./tenant-settings.ts";
export { VersionedDocument, type TenantStoreDeps } from "./versioned-document.ts";
