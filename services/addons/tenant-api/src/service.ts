import { InvalidArgumentError, shorten } from "@hearth/errors";
import { AdHocProfileService } from "@hearth/proto/adhocprofiles/v1";
import { RecordingRulesService, SettingsService } from "@hearth/proto/settings/v1";
import { VCSService } from "@hearth/proto/vcs/v1";
import { implement, implementOnDemand, type ServiceRegistration } from "@hearth/rpc";
import { outboundFetch } from "@hearth/rpc/outbound";
import type { TenantDeletions, TenantSettings } from "@hearth/tenant-store";
import { type MemoryNeed, type PoolTask, type Threads, WorkerPool } from "@hearth/worker-pool";

import type { AdHocDeps, AdHocPool } from "./ad-hoc/ad-hoc-service.ts";
import type * as tasks from "./ad-hoc/ad-hoc-worker.ts";
import type { VcsSettings } from "./config.ts";
import { type DeletionClient, profileDeletionService } from "./deletions/profile-deletion-service.ts";
import type { RecordingRulesDeps } from "./settings/recording-rules-service.ts";

/**
 * The limit is low, because the main thread decodes upload requests. After base64 encoding, a file
 * of 6 MiB just fits.
 */
const MAX_UPLOAD_BYTES = 8 * 2 ** 20;
const MAX_SETTING_BYTES = 2 ** 20;
const MAX_SMALL_REQUEST_BYTES = 32 * 2 ** 10;

export interface TenantApiDeps extends RecordingRulesDeps, AdHocDeps {
  /**
   * The threads that read ad hoc files, which users upload to view them without ingesting them. The
   * threads belong to the caller, who stops them.
   */
  readonly threads: Threads;
  readonly tenantSettings: TenantSettings;
  readonly deletions: DeletionClient;
  readonly tenantDeletions: TenantDeletions;
  readonly vcs: VcsSettings;
}

/** Serves what tenants keep besides their profiles, and lets operators delete a tenant's data. */
export class TenantApiService {
  readonly services: readonly ServiceRegistration[];
  readonly operatorServices: readonly ServiceRegistration[];

  constructor(deps: TenantApiDeps) {
    this.services = drilldownServices(deps);
    this.operatorServices = [profileDeletionService(deps.deletions, deps.tenantDeletions, deps.clock)];
  }
}

/**
 * Returns the services that Grafana's Profiles Drilldown needs besides queries. Many installations
 * never call them, so each service loads its code on first use.
 */
function drilldownServices(deps: TenantApiDeps): ServiceRegistration[] {
  const vcs = implementOnDemand(
    VCSService,
    async () =>
      (await import("./vcs/vcs-service.ts")).vcsService(deps.vcs, { ...deps, fetch: outboundFetch() }),
    { readMaxBytes: MAX_SMALL_REQUEST_BYTES, roles: "read" },
  );
  const entry = new URL("ad-hoc/ad-hoc-worker.ts", import.meta.url);
  const pool: AdHocPool = new WorkerPool(
    { entry, endsAbandonedTasks: true, maxQueued: 16, predict },
    deps.threads,
  );
  return [
    // Without handlers, clients get `unimplemented` instead of a 404.
    deps.vcs.enabled ? vcs : implement(VCSService, {}, { roles: "read" }),
    implementOnDemand(
      SettingsService,
      async () => (await import("./settings/settings-service.ts")).settingsService(deps.tenantSettings),
      {
        readMaxBytes: MAX_SETTING_BYTES,
        roles: {
          get: "read",
          set: { role: "edit", target: ({ setting }) => setting?.name ?? "" },
          delete: { role: "edit", target: ({ name }) => name },
        },
      },
    ),
    implementOnDemand(
      RecordingRulesService,
      async () => (await import("./settings/recording-rules-service.ts")).recordingRulesService(deps),
      {
        readMaxBytes: MAX_SMALL_REQUEST_BYTES,
        roles: {
          listRecordingRules: "read",
          getRecordingRule: "read",
          upsertRecordingRule: {
            role: "edit",
            target: ({ id, metricName }, response) =>
              `id=${shorten(response?.rule?.id ?? id)} metric=${shorten(response?.rule?.metricName ?? metricName)}`,
          },
          deleteRecordingRule: { role: "edit", target: ({ id }) => id },
        },
      },
    ),
    implementOnDemand(
      AdHocProfileService,
      async () => (await import("./ad-hoc/ad-hoc-service.ts")).adHocService(deps, pool),
      {
        readMaxBytes: MAX_UPLOAD_BYTES,
        roles: {
          get: "read",
          list: "read",
          diff: "read",
          upload: { role: "edit", target: ({ name }, response) => response?.id ?? shorten(name) },
        },
        async jsonToBinary(json, tenant, signal, { name }) {
          if (name === "Upload") return pool.run("uploadToBinary", json, [], signal, tenant);
          throw new InvalidArgumentError(
            `the request for ${name} is too large: size_bytes=${json.length} limit_bytes=${MAX_SMALL_REQUEST_BYTES} (not configurable)`,
          );
        },
      },
    ),
  ];
}

/**
 * Predicts a task's memory. Files are stored compressed, so turning one into a flame graph (`draw`)
 * takes many times its size.
 */
function predict({ name }: PoolTask<typeof tasks>, inputBytes: number): MemoryNeed {
  return { kind: "merge", bytes: (name === "draw" ? 40 : 4) * inputBytes, minBytes: 2 * inputBytes };
}
