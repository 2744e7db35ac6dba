import { buildPprof } from "@hearth/testing";
import type { LightMyRequestResponse } from "fastify";

import { testApp } from "./app.ts";
import { cpuSketch, type TestBench } from "./fakes.ts";

export const pprof = buildPprof(cpuSketch);

export interface Upload {
  readonly path?: string;
  readonly query?: Record<string, string>;
  readonly body?: Uint8Array | string;
  readonly headers?: Record<string, string>;
  readonly tenant?: string;
}

export async function upload(
  bench: TestBench,
  { path, query, body, headers, tenant }: Upload,
): Promise<LightMyRequestResponse> {
  const app = await testApp(bench);
  return app.inject({
    method: "POST",
    url: path ?? "/ingest",
    query: { name: "app", format: "pprof", ...query },
    headers: { "x-scope-orgid": tenant ?? "acme", "content-type": "application/octet-stream", ...headers },
    payload: Buffer.from(body ?? pprof),
  });
}

export interface Part {
  readonly name: string;
  readonly content: Uint8Array | string;
  readonly filename?: string;
}

export function form(parts: readonly Part[]): Pick<Upload, "body" | "headers"> {
  const boundary = "XXBOUNDARYXX";
  const chunks = parts.flatMap(({ name, content, filename = name }) => [
    Buffer.from(
      `--${boundary}\r\nContent-Disposition: form-data; name="${name}"; filename="${filename}"\r\n` +
        "Content-Type: application/octet-stream\r\n\r\n",
    ),
    Buffer.from(content),
    Buffer.from("\r\n"),
  ]);
  const body = Buffer.concat([...chunks, Buffer.from(`--${boundary}--\r\n`)]);
  return { body, headers: { "content-type": `multipart/form-data; boundary=${boundary}` } };
}

/** Returns the labels of the first stored series. */
export function storedLabels({ writer }: TestBench): Record<string, string> {
  const labels = writer.columns[0]?.series[0]?.labels ?? [];
  return Object.fromEntries(labels.map(({ name, value }) => [name, value]));
}

