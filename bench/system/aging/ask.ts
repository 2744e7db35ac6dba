/** Queries a server, and reads what the responses say about their accuracy. */
import { request as httpRequest, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";

export const TENANT = "bench";
export const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
export const QUERIER = "querier.v1.QuerierService";
export const ANALYSIS = "hearth.v1.AnalysisService";
export const EXACT = { "x-hearth-exact": "true" };

export type Call = readonly [method: string, request: object];

export interface QueryResponse<Body> {
  readonly body: Body;
  readonly warning: string | undefined;
  readonly explanation: string | undefined;
}

export interface FlameResponse {
  readonly flamegraph?: {
    readonly names: readonly string[];
    readonly levels: readonly { readonly values: readonly string[] }[];
    readonly total?: string;
  };
}

/** An exact result may take longer than the five minutes that `fetch` would wait. */
export async function ask<Body>(
  url: string,
  [method, request]: Call,
  extraHeaders: object = {},
): Promise<QueryResponse<Body>> {
  const headers = { "content-type": "application/json", "x-scope-orgid": TENANT, ...extraHeaders };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    httpRequest(`${url}/${method}`, { method: "POST", headers, agent: false }, resolve)
      .on("error", reject)
      .end(JSON.stringify(request));
  });
  const body = await text(response);
  if (response.statusCode !== 200)
    throw new Error(`${method} failed: status=${response.statusCode} body=${body}`);
  return {
    body: JSON.parse(body) as Body,
    warning: response.headers["x-hearth-warning"]?.toString(),
    explanation: response.headers["x-hearth-explanation"]?.toString(),
  };
}

/** Returns the total of each node by its path, without the nodes that stand for omitted ones. */
export function nodesOf({ flamegraph }: FlameResponse): Map<string, number> {
  const nodes = new Map<string, number>();
  let parents = [{ path: "", end: Infinity }];
  for (const { values } of flamegraph?.levels ?? []) {
    const bars: typeof parents = [];
    for (let at = 0, end = 0, parent = 0; at < values.length; at += 4) {
      const [total, name] = [Number(values[at + 1]), flamegraph!.names[Number(values[at + 3])]];
      end += Number(values[at]) + total;
      // The middle of a bar lies in its parent even if the sums are too large to be exact.
      while (parents[parent]!.end < end - total / 2) parent++;
      const path = `${parents[parent]!.path};${name}`;
      bars.push({ path, end });
      if (name !== "other") nodes.set(path, total);
    }
    parents = bars;
  }
  return nodes;
}

export function percent(share: number): string {
  return `${Number((100 * share).toPrecision(3))}%`;
}
