export { AdHocFiles, type AdHocFile } from "./ad-hoc-files.ts";
export { TenantSettings, type TenantSetting } from "./tenant-settings.ts";
export { VersionedDocument, type TenantStoreDeps } from "./versioned-document.ts";
