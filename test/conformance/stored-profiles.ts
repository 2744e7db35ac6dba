import type { PprofJson } from "./pprof-rows.ts";

/** Values keyed by stack, as in `root;caller;leaf`. */
export type Stacks = Map<string, number>;

const ALL_TIME = { start: 1, end: Date.UTC(2100, 0) };

/** Queries everything that one tenant has stored. */
export class StoredProfiles {
  readonly #url: string;
  readonly #tenant: string;

  constructor(url: string, tenant: string) {
    this.#url = url;
    this.#tenant = tenant;
  }

  /** Returns the stacks that have the given labels, keyed and sorted by `name:sample type`. */
  async stacks(labels: Readonly<Record<string, string>> = {}): Promise<Map<string, Stacks>> {
    const matchers = Object.entries(labels).map((pair) => pair.map((text) => JSON.stringify(text)).join("="));
    const labelSelector = `{${matchers.join(",")}}`;
    const types = await this.#call("LabelValues", { name: "__profile_type__", matchers: [labelSelector] });
    const result = new Map<string, Stacks>();
    for (const profileTypeID of (types as { names?: string[] }).names ?? []) {
      const profile = await this.#call("SelectMergeProfile", { profileTypeID, labelSelector });
      result.set(profileTypeID.split(":", 2).join(":"), stacksOf(profile as PprofJson));
    }
    return result;
  }

  async #call(method: string, request: object): Promise<unknown> {
    const response = await fetch(`${this.#url}/querier.v1.QuerierService/${method}`, {
      method: "POST",
      headers: { "content-type": "application/json", "x-scope-orgid": this.#tenant },
      body: JSON.stringify({ ...ALL_TIME, ...request }),
    });
    if (!response.ok) throw new Error(`${method}: ${await response.text()}`);
    return response.json();
  }
}

function stacksOf({ sample = [], location = [], function: functions = [], stringTable = [] }: PprofJson): Stacks {
  const names = new Map(functions.map(({ id, name = 0 }) => [id, stringTable[Number(name)]]));
  const frames = new Map(
    location.map(({ id, line, address = 0 }) => [
      id,
      line?.map(({ functionId = 0 }) => names.get(functionId)) ?? [`0x${BigInt(address).toString(16)}`],
    ]),
  );
  const stacks: Stacks = new Map();
  for (const { locationId = [], value = [] } of sample) {
    const stack = locationId.flatMap((id) => frames.get(id)).reverse().join(";");
    stacks.set(stack, (stacks.get(stack) ?? 0) + Number(value[0]));
  }
  return stacks;
}
