export { accessSteps, checkAtStartup, checkReadAccess } from "./access-check.ts";
export { ignoresCase } from "./filesystem/bucket-folder.ts";
export { FilesystemObjectStore } from "./filesystem/filesystem-object-store.ts";
export { InstrumentedObjectStore, objectStoreMetrics } from "./instrumented-object-store.ts";
export {
  ASYNC_QUERIES_PREFIX,
  asyncQueriesFolder,
  blockKeyOfLetter,
  blockObjectKey,
  BLOCKS_PREFIX,
  DEAD_LETTERS_PREFIX,
  deadLetterKey,
  DEBUG_INFO_CHANGED_KEY,
  DEBUG_INFO_PREFIX,
  INDEX_REQUESTS_PREFIX,
  indexRequestKey,
  parseIndexRequestKey,
  debugInfoFolder,
  debugInfoPrefix,
  documentKey,
  tenantFolderPrefix,
  deletionRecordKey,
  type DeletionRecordName,
  METASTORE_DELETIONS_PREFIX,
  METASTORE_OWNER_KEY,
  METASTORE_LIVENESS_PROBE_KEY,
  parseDeletionRecordKey,
  METASTORE_RETENTION_KEY,
  normalizeBuildId,
  parseDebugInfoKey,
  parseDebugInfoPrefix,
  parseDocumentVersion,
  parseObjectKey,
  parseTenantObjectKey,
  REJECTED_LETTERS_PREFIX,
  rejectedLetterKey,
  RULES_CHANGED_KEY,
  SEGMENTS_PREFIX,
  TENANT_FOLDERS,
  TENANTS_PREFIX,
  type BlockLocation,
  type BuildLocation,
  type DocumentName,
  type LetterKey,
  type TenantFolder,
} from "./object-keys.ts";
export {
  type ByteRange,
  listObjects,
  type ListOptions,
  type ObjectContent,
  ObjectExistsError,
  type ObjectInfo,
  ObjectNotFoundError,
  type ListEntry,
  type ObjectStore,
  ObjectUnreadableError,
  putIfAbsent,
} from "./object-store.ts";
export { bucketLocation, openObjectStore } from "./open-object-store.ts";
export { StorageError } from "./remote/bucket-client.ts";
export {
  openBucketHandle,
  shareBucket,
  type BucketHandle,
  type BucketReader,
  type BucketSource,
} from "./thread-reader.ts";
export { Lease } from "./lease.ts";
