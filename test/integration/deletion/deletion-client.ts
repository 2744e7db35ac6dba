import { buildPprof } from "@hearth/testing";
import { runHearth, type CommandResult } from "../../faults/rebuild/rebuild-command.ts";

export const TYPE = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const DELETION = "hearth.deletion.v1.ProfileDeletionService";

/** A test client that sends all its requests as one tenant. */
export class Tenant {
  readonly #url: string;
  readonly name: string;

  constructor(url: string, name: string) {
    this.#url = url;
    this.name = name;
  }

  /** Pushes a profile with a single sample. The sample's leaf function is named after the pod. */
  async push(service: string, pod: string, timeMs: number): Promise<void> {
    const profile = buildPprof({
      sampleTypes: [["cpu", "nanoseconds"]],
      periodType: ["cpu", "nanoseconds"],
      period: 1,
      timeNanos: BigInt(timeMs) * 1_000_000n,
      samples: [{ stack: [`work_${pod}`, "main"], values: [7] }],
    });
    const labels = [
      { name: "__name__", value: "process_cpu" },
      { name: "service_name", value: service },
      { name: "pod", value: pod },
    ];
    const samples = [{ rawProfile: Buffer.from(profile).toString("base64") }];
    await this.call("push.v1.PusherService/Push", { series: [{ labels, samples }] });
  }

  /**
   * Runs each kind of query for a service, and returns the pods, functions and profile types that
   * appear in the responses.
   */
  async seen(service: string, range: { start: number; end: number }): Promise<Seen> {
    const query = { ...range, profileTypeID: TYPE, labelSelector: `{service_name="${service}"}` };
    const selection = { ...range, matchers: [query.labelSelector] };
    const [series, flame, profile, values, sets, types] = (await Promise.all([
      this.call("querier.v1.QuerierService/SelectSeries", {
        ...query,
        step: 60,
        aggregation: "TIME_SERIES_AGGREGATION_TYPE_SUM",
        groupBy: ["pod"],
      }),
      this.call("querier.v1.QuerierService/SelectMergeStacktraces", query),
      this.call("querier.v1.QuerierService/SelectMergeProfile", query),
      this.call("querier.v1.QuerierService/LabelValues", { ...selection, name: "pod" }),
      this.call("querier.v1.QuerierService/Series", { ...selection, labelNames: ["pod"] }),
      this.call("querier.v1.QuerierService/ProfileTypes", range),
    ])) as [SeriesResponse, FlameResponse, ProfileResponse, ValuesResponse, SetsResponse, TypesResponse];
    return {
      pods: (series.series ?? []).flatMap(({ labels }) => labels.map(({ value }) => value)).sort(),
      functions: (flame.flamegraph?.names ?? []).filter((name) => name.startsWith("work_")).sort(),
      profileFunctions: (profile.stringTable ?? []).filter((name) => name.startsWith("work_")).sort(),
      labelValues: (values.names ?? []).toSorted(),
      seriesPods: (sets.labelsSet ?? []).flatMap(({ labels }) => labels.map(({ value }) => value)).sort(),
      profileTypes: (types.profileTypes ?? []).map(({ ID }) => ID),
    };
  }

  async hasData(): Promise<boolean> {
    const stats = (await this.call("querier.v1.QuerierService/GetProfileStats", {})) as {
      dataIngested?: boolean;
    };
    return stats.dataIngested ?? false;
  }

  async delete(request: object, method = "DeleteProfiles"): Promise<DeletionResponse> {
    return (await this.call(`${DELETION}/${method}`, request)) as DeletionResponse;
  }

  async deletion(number: string): Promise<Deletion> {
    const response = (await this.call(`${DELETION}/GetDeletion`, { number })) as { deletion: Deletion };
    return response.deletion;
  }

  async deletions(): Promise<readonly Deletion[]> {
    const response = (await this.call(`${DELETION}/ListDeletions`, {})) as { deletions?: Deletion[] };
    return response.deletions ?? [];
  }

  /**
   * Calls a Connect method with a JSON body and returns the parsed response.
   *
   * @throws if the HTTP status is not 200.
   */
  async call(method: string, body: object): Promise<unknown> {
    const headers = { "content-type": "application/json", "x-scope-orgid": this.name };
    const request = { method: "POST", headers, body: JSON.stringify(body) };
    const response = await fetch(`${this.#url}/${method}`, request);
    const text = await response.text();
    if (response.status !== 200) throw new Error(`${method} responded with ${response.status}: ${text}`);
    return JSON.parse(text);
  }

  /** Runs the `delete-profiles` command for this tenant. */
  runCommand(...flags: string[]): Promise<CommandResult> {
    return runHearth(["delete-profiles", "--url", this.#url, "--tenant", this.name, ...flags]);
  }
}

export interface Seen {
  readonly pods: readonly string[];
  readonly functions: readonly string[];
  readonly profileFunctions: readonly string[];
  readonly labelValues: readonly string[];
  readonly seriesPods: readonly string[];
  readonly profileTypes: readonly string[];
}

export interface Deletion {
  readonly number: string;
  readonly selector: string;
  readonly reason: string;
  readonly requestedBy: string;
  readonly state: string;
}

export interface DeletionResponse {
  readonly deletion?: Deletion;
  readonly reach?: {
    readonly wholeBlocks?: string;
    readonly partialBlocks?: string;
    readonly profiles?: string;
  };
}

interface SeriesResponse {
  readonly series?: readonly { readonly labels: readonly { readonly value: string }[] }[];
}
interface FlameResponse {
  readonly flamegraph?: { readonly names?: readonly string[] };
}
interface ProfileResponse {
  readonly stringTable?: readonly string[];
}
interface ValuesResponse {
  readonly names?: readonly string[];
}
interface SetsResponse {
  readonly labelsSet?: readonly { readonly labels: readonly { readonly value: string }[] }[];
}
interface TypesResponse {
  readonly profileTypes?: readonly { readonly ID: string }[];
}
