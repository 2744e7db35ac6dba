import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/**
 * A session recorded against Grafana Pyroscope 2.x, consisting of pushes, queries and Pyroscope's
 * responses. Each case uses its own tenant, so all cases can share one server.
 */
export interface GoldenCase {
  readonly name: string;
  /** A one-line description of the case. */
  readonly about: string;
  /**
   * The requests in the order in which they were recorded. Pushes come first, followed by queries.
   */
  readonly steps: readonly Step[];
  /** Pyroscope's recorded responses, keyed by step ID. */
  readonly responses: ReadonlyMap<string, GoldenResponse>;
}

/** A request as described in the case file. `buildRequest` converts it to HTTP. */
export interface Step {
  readonly id: string;
  /**
   * Selects how the response is normalized before comparison (see `meanings` in `meaning.ts`). By
   * default, this is inferred from the RPC method.
   */
  readonly as?: string;
  /**
   * The tenant to send the request as. Defaults to the name of the case. Set it to null to omit the
   * tenant header.
   */
  readonly tenant?: string | null;
  readonly headers?: Readonly<Record<string, string | null>>;
  /** Maps names to fields of the response. Later steps can use a field's value as `${name}`. */
  readonly keep?: Readonly<Record<string, string>>;

  /** A Push request, sent as JSON over the Connect protocol. */
  readonly push?: { readonly series: readonly PushedSeries[] };
  /** A request to `/ingest`. */
  readonly ingest?: Ingest;
  /** An OTLP export request, given as JSON or read from a file. */
  readonly otlp?: Otlp;
  /**
   * The Connect method to call, such as `querier.v1.QuerierService/Diff`. The request message is
   * taken from `body` and sent as JSON.
   */
  readonly rpc?: string;
  /**
   * A plain HTTP request, such as `GET /path?query`. Its body, if any, comes from `body` (JSON),
   * `bodyText` (raw text) or `profile` (a file name).
   */
  readonly http?: string;

  readonly body?: unknown;
  readonly bodyText?: string;
  readonly profile?: string;
}

export interface PushedSeries {
  readonly labels: Readonly<Record<string, string>>;
  readonly samples: readonly PushedProfile[];
}

/**
 * A profile to push. It is either read from a file, optionally with its timestamp replaced, or
 * given directly as base64 text.
 */
export type PushedProfile =
  | { readonly profile: string; readonly timeNanos?: string }
  | { readonly text: string };

export interface Otlp {
  readonly json?: unknown;
  readonly profile?: string;
  readonly contentType?: string;
  readonly gzip?: boolean;
  readonly path?: string;
}

export interface Ingest {
  readonly contentType?: string;
  readonly query: Readonly<Record<string, string>>;
  readonly multipart?: readonly FormPart[];
  /** The request body as literal text. To read the body from a file, set `profile` instead. */
  readonly text?: string;
  readonly profile?: string;
}

export interface FormPart {
  readonly name: string;
  readonly filename?: string;
  readonly text?: string;
  readonly profile?: string;
}

export interface GoldenResponse {
  readonly status: number;
  /** The media type of the response, without parameters such as the charset. */
  readonly contentType: string;
  /**
   * The response body, parsed as JSON. A non-JSON body is represented as `{ text }`, and an empty
   * body as null.
   */
  readonly body: unknown;
}

const golden = join(import.meta.dirname, "..", "fixtures", "golden");

export function loadGoldenCases(): GoldenCase[] {
  return readdirSync(join(golden, "cases")).sort().map(loadGoldenCase);
}

export function loadGoldenCase(name: string): GoldenCase {
  const folder = join(golden, "cases", name);
  const file = JSON.parse(readFileSync(join(folder, "case.json"), "utf8")) as CaseFile;
  const sent = file.send.map((step, index) => ({ as: "status", ...step, id: step.id ?? `send-${index}` }));
  return { name, about: file.about, steps: [...sent, ...file.ask], responses: readResponses(folder) };
}

/** Reads one of the profile files used by the golden cases. */
export function goldenProfile(name: string): Buffer<ArrayBuffer> {
  return readFileSync(join(golden, "profiles", name));
}

interface CaseFile {
  readonly about: string;
  readonly send: readonly (Omit<Step, "id"> & { readonly id?: string })[];
  readonly ask: readonly Step[];
}

function readResponses(folder: string): Map<string, GoldenResponse> {
  const lines = readFileSync(join(folder, "answers.jsonl"), "utf8").trimEnd().split("\n");
  const responses = lines.map((line) => JSON.parse(line) as GoldenResponse & { id: string });
  return new Map(responses.map(({ id, ...response }) => [id, response]));
}
