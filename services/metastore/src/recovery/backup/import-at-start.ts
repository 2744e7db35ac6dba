import type { ObjectStore } from "@hearth/object-store";
import type { Logger } from "@hearth/telemetry";
import type { ClusterSettings } from "@hearth/raft-node";
import { importSnapshot, type ImportDeps } from "./import-snapshot.ts";
import { bucketSource, folderSource, type ImportSource } from "./import-source.ts";

export interface ImportSettings {
  /**
   * The directory to import a snapshot from, or an empty string if none is configured. This setting
   * cannot be combined with `snapshotsImportKey`.
   */
  readonly snapshotsImportDir: string;
  readonly snapshotsImportKey: string;
}

/**
 * Imports the snapshot named in the settings, if any. Call this before opening the metastore's
 * files.
 *
 * @throws {FailedPreconditionError} if the snapshot cannot be imported, in which case the metastore
 *   must not start.
 */
export async function importAtStart(
  deps: ImportDeps & { readonly objectStore: Pick<ObjectStore, "get">; readonly logger: Logger },
  settings: ImportSettings & ClusterSettings,
  signal: AbortSignal,
): Promise<void> {
  const source = sourceOf(settings, deps.objectStore);
  if (!source) return;
  const outcome = await importSnapshot(deps, settings, source, signal);
  const { name } = source;
  if (outcome.type === "imported-before") {
    deps.logger.warn("snapshot was already imported: remove the setting", { source: name });
  } else {
    const { position, sizeBytes } = outcome;
    deps.logger.info("snapshot imported", { source: name, index: position.index, sizeBytes });
  }
}

function sourceOf(
  { snapshotsImportDir, snapshotsImportKey }: ImportSettings,
  objectStore: Pick<ObjectStore, "get">,
): ImportSource | undefined {
  if (snapshotsImportDir !== "") return folderSource(snapshotsImportDir);
  return snapshotsImportKey === "" ? undefined : bucketSource(objectStore, snapshotsImportKey);
}
