import { dirname, resolve } from "node:path";
import { FailedPreconditionError } from "@hearth/errors";
import { createRelabeler, type Relabeler } from "@hearth/labels";
import { toRelabelRule } from "@hearth/limits";
import { checkTenantId, DEFAULT_TENANT } from "@hearth/tenancy";
import { LineCounter, parseDocument } from "yaml";

import { parseNamedTarget, type ScrapeSettings } from "../config.ts";
import { messageOf } from "../problem.ts";
import { issuesOf, jobEntry, plainDataOf, scrapeFile, type JobEntry } from "./job-schema.ts";
import { profileKindsOf, type ProfileKind } from "./profile-kinds.ts";

/** A job that has been checked, with all defaults filled in. */
export interface JobConfig {
  readonly name: string;
  readonly tenant: string;
  readonly intervalMs: number;
  readonly kinds: readonly ProfileKind[];
  readonly relabeler: Relabeler;
  /** The directory that the job's relative paths start from. */
  readonly baseDir: string;
  readonly entry: JobEntry;
}

export interface JobDefaults extends Pick<
  ScrapeSettings,
  "targets" | "configFile" | "intervalMs" | "tenant"
> {
  readonly multitenancyEnabled: boolean;
}

const FLAG_JOB = "targets";

/**
 * Returns the job for `-scrape.targets`, if there are any, and the jobs in `fileText`.
 *
 * @throws {FailedPreconditionError} with all problems. Its message contains no secrets.
 */
export function parseJobs(fileText: string, defaults: JobDefaults): JobConfig[] {
  const problems: string[] = [];
  const entries = [...flagEntries(defaults), ...fileEntries(fileText, problems)];
  const jobs = entries.flatMap((entry, index) => {
    try {
      if (entries.findIndex(({ job_name }) => job_name === entry.job_name) < index)
        throw new FailedPreconditionError("another job has the same job_name");
      return checkJob(entry, defaults);
    } catch (error) {
      problems.push(`job ${entry.job_name}: ${messageOf(error)}`);
      return [];
    }
  });
  if (problems.length === 0) return jobs;
  const source = defaults.configFile === "" ? "-scrape.targets" : defaults.configFile;
  throw new FailedPreconditionError(`cannot scrape with ${source}: ${problems.join("; ")}`);
}

function flagEntries({ targets }: JobDefaults): JobEntry[] {
  const groups = targets
    .flatMap((text) => parseNamedTarget(text) ?? [])
    .map(({ serviceName, url }) => ({
      targets: [url.host],
      labels: {
        service_name: serviceName,
        __scheme__: url.protocol.slice(0, -1),
        __path_prefix__: url.pathname,
      },
    }));
  return groups.length === 0 ? [] : [jobEntry.parse({ job_name: FLAG_JOB, static_configs: groups })];
}

function fileEntries(text: string, problems: string[]): JobEntry[] {
  const lineCounter = new LineCounter();
  // Pretty errors would quote the line, which may hold a password.
  const document = parseDocument(text, { lineCounter, prettyErrors: false, merge: true });
  for (const { pos, message } of document.errors)
    problems.push(`line ${lineCounter.linePos(pos[0]).line}: ${message}`);
  if (document.errors.length > 0) return [];
  const result = scrapeFile.safeParse(plainDataOf(document) ?? {});
  if (!result.success) problems.push(...issuesOf(result.error));
  return result.data?.scrape_configs ?? [];
}

function checkJob(entry: JobEntry, defaults: JobDefaults): JobConfig {
  const tenant = entry.tenant ?? defaults.tenant;
  checkTenantId(tenant);
  if (tenant !== DEFAULT_TENANT && !defaults.multitenancyEnabled)
    throw new FailedPreconditionError(`the tenant ${tenant} needs -auth.multitenancy-enabled`);
  const kinds = profileKindsOf(entry.profiling_config);
  const pathless = kinds.find(({ path }) => path === "");
  if (pathless)
    throw new FailedPreconditionError(`pprof_config.${pathless.name} is not built in, so it needs a path`);
  if (entry.pod_annotations && entry.kubernetes_sd_configs.length === 0)
    throw new FailedPreconditionError("pod_annotations needs kubernetes_sd_configs");
  return {
    name: entry.job_name,
    tenant,
    intervalMs: Math.round(entry.scrape_interval ?? defaults.intervalMs),
    kinds,
    relabeler: createRelabeler(entry.relabel_configs.map(toRelabelRule)),
    baseDir: resolve(dirname(defaults.configFile)),
    entry,
  };
}
