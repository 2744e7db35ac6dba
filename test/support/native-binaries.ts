import { buildElf, buildPprof } from "@hearth/testing";

import { TYPE } from "../integration/deletion/deletion-client.ts";

export const LIST_BINARIES = "hearth.v1.BinariesService/ListUnsymbolizedBinaries";
/** An address that does not fit in 32 bits. */
export const ADDRESS = 0x7f_12_34_56_78_9a;

interface Client {
  readonly url: string;
  readonly tenant: string;
}

interface NativeFrame {
  readonly filename: string;
  readonly buildId: string;
  readonly timeMs: number;
  readonly name?: string;
  readonly address?: number;
}

/** Pushes a profile of the service `native`, whose leaf frame is unnamed unless `name` is given. */
export async function pushNative(
  client: Client,
  { timeMs, name = "", address = ADDRESS, ...mapping }: NativeFrame,
): Promise<void> {
  const profile = buildPprof({
    sampleTypes: [["cpu", "nanoseconds"]],
    periodType: ["cpu", "nanoseconds"],
    timeNanos: BigInt(timeMs) * 1_000_000n,
    mapping: { ...mapping, hasFunctions: true },
    samples: [{ stack: [{ name, address }, "main"], values: [7] }],
  });
  await post(client, "ingest?name=native&format=pprof", Buffer.from(profile));
}

/** Returns the names in the flame graph of the service `native` at one time, from the root. */
export async function nativeFrames(client: Client, timeMs: number): Promise<string[]> {
  const query = { profileTypeID: TYPE, labelSelector: "{}", start: timeMs, end: timeMs + 1 };
  const response = await post(
    client,
    "querier.v1.QuerierService/SelectMergeStacktraces",
    JSON.stringify(query),
  );
  return (JSON.parse(response) as { flamegraph: { names: string[] } }).flamegraph.names.slice(1);
}

export async function uploadDebugInfo(
  client: Client,
  gnuBuildId: string,
  file = buildElf({ buildId: gnuBuildId }),
): Promise<void> {
  const service = "debuginfo.v1alpha1.DebuginfoService";
  await post(client, `${service}/ShouldInitiateUpload`, JSON.stringify({ file: { gnuBuildId, type: 1 } }));
  await post(client, `${service}/Upload/${gnuBuildId}`, file);
  await post(client, `${service}/UploadFinished`, JSON.stringify({ gnuBuildId }));
}

async function post(
  { url, tenant }: Client,
  path: string,
  body: string | Buffer<ArrayBuffer>,
): Promise<string> {
  const type = typeof body === "string" ? "application/json" : "application/octet-stream";
  const response = await fetch(`${url}/${path}`, {
    method: "POST",
    headers: { "content-type": type, "x-scope-orgid": tenant },
    body,
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${path} responded with ${response.status}: ${text}`);
  return text;
}
