import { dirname, resolve } from "node:path";

import { FailedPreconditionError } from "@hearth/errors";
import { createRelabeler, type Relabeler } from "@hearth/labels";
import { toRelabelRule } from "@hearth/limits";
import { checkTenantId, DEFAULT_TENANT } from "@hearth/tenancy";
import { LineCounter, parseDocument } from "yaml";

import { parseNamedTarget, type ScrapeSettings } from "../config.ts";
import { messageOf } from "../problem.ts";
import { issuesOf, jobEntry, type JobEntry, plainDataOf, scrapeFile } from "./job-schema.ts";

/** A job that has been checked, with all defaults filled in. */
export interface JobConfig {
  readonly name: string;
  readonly tenant: string;
  readonly intervalMs: number;
  readonly kinds: readonly ScrapedKind[];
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

/** The name of the job that scrapes the targets of `-scrape.targets`. */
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

export interface ScrapedKind {
  /** The label `__name__`. */
  readonly name: string;
  readonly path: string;
  readonly isEnabled: boolean;
  /** Whether the profile takes the parameter `seconds`. If this is undefined, its URL decides. */
  readonly isRecording: boolean | undefined;
}

/**
 * A recording covers as many seconds as we ask for. The other responses have snapshots of gauges
 * such as the live heap, and allocations and waits either as totals since the program started, or
 * as deltas since the previous request.
 */
export type ValueKind = "recording" | "totals" | "deltas";

/** With `seconds`, Go's endpoints for these gauges would report only by how much they changed. */
const GAUGE_NAMES = new Set(["memory", "heap", "allocs", "goroutine", "goroutineleak", "threadcreate"]);
/** godeltaprof's endpoints subtract the previous request themselves. */
const DELTA_NAMES = new Set(["delta_heap", "delta_block", "delta_mutex"]);

const BUILT_IN: Readonly<Record<string, Omit<ScrapedKind, "name">>> = {
  process_cpu: { path: "/debug/pprof/profile", isEnabled: true, isRecording: true },
  memory: { path: "/debug/pprof/allocs", isEnabled: true, isRecording: false },
  block: { path: "/debug/pprof/block", isEnabled: true, isRecording: false },
  mutex: { path: "/debug/pprof/mutex", isEnabled: true, isRecording: false },
  goroutine: { path: "/debug/pprof/goroutine", isEnabled: true, isRecording: false },
  fgprof: { path: "/debug/fgprof", isEnabled: false, isRecording: true },
  godeltaprof_memory: { path: "/debug/pprof/delta_heap", isEnabled: false, isRecording: false },
  godeltaprof_block: { path: "/debug/pprof/delta_block", isEnabled: false, isRecording: false },
  godeltaprof_mutex: { path: "/debug/pprof/delta_mutex", isEnabled: false, isRecording: false },
};

/** Tells how a profile's endpoint responds. Its path counts too, since a target can replace it. */
export function valueKindOf({ name, isRecording }: ScrapedKind, url: URL): ValueKind {
  const endpoint = url.pathname.split("/").at(-1)!;
  if (name.startsWith("godeltaprof_") || DELTA_NAMES.has(endpoint)) return "deltas";
  if (GAUGE_NAMES.has(name) || GAUGE_NAMES.has(endpoint)) return "totals";
  return (isRecording ?? url.searchParams.has("seconds")) ? "recording" : "totals";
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

/** Lists the built-in profiles and the job's own. A custom profile without a path gets "". */
function profileKindsOf({ pprof_config }: JobEntry["profiling_config"]): ScrapedKind[] {
  const given = new Map(Object.entries(pprof_config));
  const builtIn = new Map(Object.entries(BUILT_IN));
  return Array.from(new Set([...builtIn.keys(), ...given.keys()]), (name) => {
    // godeltaprof reports the same allocations and waits under the same name, so it replaces Go's.
    const replacement = given.get(`godeltaprof_${name}`);
    const isReplaced = replacement !== undefined && replacement.enabled !== false;
    const own = given.get(name);
    const usual = builtIn.get(name);
    return {
      name,
      path: own?.path ?? usual?.path ?? "",
      isEnabled: own?.enabled ?? (!isReplaced && (own !== undefined || usual?.isEnabled === true)),
      isRecording: own?.delta ?? usual?.isRecording,
    };
  });
}
