import { ObjectNotFoundError, type ObjectStore, type TenantFolder } from "@hearth/object-store";

import { uploadTimeOfKey } from "./ad-hoc-files.ts";
import { isDeletedVersion } from "./versioned-document.ts";

interface TenantObject {
  readonly key: string;
  readonly folder: TenantFolder;
  readonly modifiedUnixMs: number;
}

/**
 * Returns whether an object below `tenants/` holds data from before the tenant was deleted. The
 * code that reads these objects hides them by the same rules, so the metastore's cleanup removes
 * exactly what is hidden. `tenantDeletedMs` is 0 if the tenant was never deleted.
 */
export async function isDeletedObject(
  bucket: ObjectStore,
  { key, folder, modifiedUnixMs }: TenantObject,
  tenantDeletedMs: number,
  signal: AbortSignal,
): Promise<boolean> {
  if (tenantDeletedMs === 0) return false;
  if (folder === "ad-hoc") return (uploadTimeOfKey(key) ?? modifiedUnixMs) < tenantDeletedMs;
  try {
    const text = Buffer.from(await bucket.get(key, signal)).toString();
    return isDeletedVersion({ text, modifiedUnixMs }, tenantDeletedMs);
  } catch (error) {
    if (error instanceof ObjectNotFoundError) return false;
    throw error;
  }
}
