import { VersionedDocument, type TenantStoreDeps } from "@hearth/tenant-store";

import { NO_PROGRESS, progressSchema, type Progress } from "./progress.ts";

/** The size leaves room for the samples, and for the errors of as many rules as can be stored. */
const LIMITS = { maxBytes: 4 * 2 ** 20, keptVersions: 2 };

/**
 * Keeps the progress of each tenant's recording rules in object storage: up to which time each rule
 * was evaluated, the metric samples that wait to be sent, and any errors.
 */
export class ProgressStore {
  readonly #document: VersionedDocument<Progress>;
  readonly #deps: TenantStoreDeps;

  constructor(deps: TenantStoreDeps) {
    this.#document = new VersionedDocument("rule-samples", progressSchema, deps, LIMITS);
    this.#deps = deps;
  }

  async read(tenant: string, signal: AbortSignal): Promise<Progress> {
    return (await this.#document.read(tenant, signal))[0] ?? NO_PROGRESS;
  }

  /**
   * Stores progress, unless another ruler or a deletion has replaced the revision that it is based
   * on. If this method throws, the progress may or may not have been stored.
   *
   * @returns the progress with its new revision, or undefined if it was not stored.
   */
  async replace(tenant: string, progress: Progress, signal: AbortSignal): Promise<Progress | undefined> {
    const revision = Buffer.from(this.#deps.random.fill(new Uint8Array(8))).toString("hex");
    const [stored] = await this.#document.update(
      tenant,
      (current) =>
        (current[0] ?? NO_PROGRESS).revision === progress.revision ? [{ ...progress, revision }] : current,
      signal,
    );
    return stored?.revision === revision ? stored : undefined;
  }
}
