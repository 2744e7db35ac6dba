import { shorten } from "@hearth/errors";
import { labelSet, withLabels, type Labels } from "@hearth/labels";

import { type JobConfig, type ScrapedKind, type ValueKind, valueKindOf } from "../jobs/job-config.ts";
import type { Problem } from "../problem.ts";

/** A program as discovery has found it, before relabeling. */
export interface Candidate {
  readonly labels: Readonly<Record<string, string>>;
  /** The only profile to scrape. By default, all that the job enables are scraped. */
  readonly profile?: string;
  /** Changes when the program restarts, if discovery can tell. */
  readonly runId?: string;
  readonly problem?: Problem;
}

/** One kind of profile, such as CPU or heap, of one program. */
export interface Target {
  /**
   * Targets with equal keys are the same. A new key discards the previous scrape, which is needed
   * to turn cumulative totals into deltas.
   */
  readonly key: string;
  /** `host:port`. It decides which replica scrapes the target, and when. */
  readonly address: string;
  readonly url: string;
  /** The labels of the stored profiles. */
  readonly labels: Labels;
  readonly valueKind: ValueKind;
  /** If this is set, the target is listed, but never scraped. */
  readonly problem: Problem | undefined;
}

/** Together with `-scrape.max-targets`, this bounds the memory that discovery can fill. */
export const MAX_KEY_CHARACTERS = 4096;
const ADDRESS = /^(?:[\w.-]+|\[[\da-f:.]+\])(?::\d+)?$/iu;
const PARAMETER = "__param_";

/** Applies a job's relabeling to a candidate, once for each of its profiles. */
export function targetsOf(candidate: Candidate, job: JobConfig): Target[] {
  const { scheme, profiling_config } = job.entry;
  return job.kinds
    .filter(({ name, isEnabled }) => (candidate.profile ? name === candidate.profile : isEnabled))
    .flatMap((kind) => {
      const discovered = {
        job: job.name,
        __scheme__: scheme,
        __path_prefix__: profiling_config.path_prefix,
        __profile_path__: kind.path,
        __name__: kind.name,
        ...candidate.labels,
      };
      const labels = job.relabeler.relabel(withLabels([], discovered));
      return labels ? toTarget(labels, { candidate, kind, job }) : [];
    });
}

function toTarget(
  relabeled: Labels,
  { candidate, kind, job }: { candidate: Candidate; kind: ScrapedKind; job: JobConfig },
): Target {
  const values = new Map(relabeled.map(({ name, value }) => [name, value]));
  const address = values.get("__address__") ?? "";
  const url = urlOf(values, job);
  const valueKind = url ? valueKindOf(kind, url) : "totals";
  // `seconds` is set for a whole job or program, but is meant only for timed profiles, such as CPU.
  if (valueKind !== "recording" && url?.searchParams.has("seconds")) url.searchParams.delete("seconds");
  const labels = labelSet([
    ...relabeled.filter(({ name }) => !name.startsWith("__") || name === "__name__"),
    { name: "__name__", value: kind.name },
    { name: "__delta__", value: "false" },
    { name: "instance", value: address },
    { name: "service_name", value: defaultServiceName(values) },
  ]);
  const key = JSON.stringify([url?.href, candidate.runId, labels.map(Object.values)]);
  if (key.length > MAX_KEY_CHARACTERS) return oversized(address, labels);
  const problem = candidate.problem ?? (url ? undefined : invalidUrl(values));
  return {
    key: key + (problem?.message ?? ""),
    address,
    url: url?.href ?? "",
    labels,
    valueKind,
    problem,
  };
}

/** The path is assigned rather than appended, so that no path can change the host. */
function urlOf(values: ReadonlyMap<string, string>, job: JobConfig): URL | undefined {
  const scheme = values.get("__scheme__") ?? "";
  const address = values.get("__address__") ?? "";
  if (!/^https?$/u.test(scheme) || !ADDRESS.test(address)) return undefined;
  const url = URL.parse(`${scheme}://${address}`);
  if (url === null) return undefined;
  // `__profile_path_prefix__` comes from Grafana Alloy. As there, it replaces the job's prefix.
  const prefix = values.get("__profile_path_prefix__") ?? values.get("__path_prefix__");
  const parts = [prefix, values.get("__profile_path__")];
  const [path = "", ...query] = `/${parts.join("/")}`.split("?");
  url.pathname = path.replaceAll(/\/+/gu, "/");
  url.search = query.join("?");
  for (const [name, list] of Object.entries(job.entry.params))
    for (const value of list) url.searchParams.append(name, value);
  for (const [name, value] of values)
    if (name.startsWith(PARAMETER)) url.searchParams.set(name.slice(PARAMETER.length), value);
  return url;
}

function defaultServiceName(values: ReadonlyMap<string, string>): string {
  const annotated = values.get("__meta_kubernetes_pod_annotation_pyroscope_io_service_name");
  const namespace = values.get("__meta_kubernetes_namespace");
  const container = values.get("__meta_kubernetes_pod_container_name");
  return annotated ?? (namespace && container ? `${namespace}/${container}` : "unspecified");
}

function invalidUrl(values: ReadonlyMap<string, string>): Problem {
  const [scheme, address] = ["__scheme__", "__address__"].map((name) => values.get(name) ?? "");
  const place = `${scheme}://${address}`;
  const [start, end] = [place.indexOf("//"), place.lastIndexOf("@")];
  const withoutCredentials = end > start ? `${place.slice(0, start)}//…${place.slice(end)}` : place;
  return {
    reason: "invalid_target",
    message: `the scheme or the address is invalid: ${shorten(withoutCredentials)}`,
    remedy: "use http or https, and give the address as host:port, without a path",
  };
}

/** Keeps just enough of a target to list it. */
function oversized(address: string, all: Labels): Target {
  const labels = all
    .filter(({ name }) => ["__name__", "instance", "service_name"].includes(name))
    .map(({ name, value }) => ({ name, value: shorten(value) }));
  const problem: Problem = {
    reason: "invalid_target",
    message: `the labels and the URL are longer than ${MAX_KEY_CHARACTERS} characters`,
    remedy: "drop or shorten labels with relabel_configs",
  };
  const key = JSON.stringify(labels);
  return {
    key,
    address: shorten(address),
    url: "",
    labels,
    valueKind: "totals",
    problem,
  };
}
