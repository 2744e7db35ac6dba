import { buildRequest, type HttpRequest } from "./build-request.ts";
import { differences } from "./differences.ts";
import { firstDifference } from "./first-difference.ts";
import type { GoldenResponse, GoldenCase, Step } from "./golden-case.ts";
import { meaningOf } from "./meaning.ts";
import { tolerances } from "./tolerances.ts";

/**
 * Runs the steps of a golden case against a server and compares the responses with the recorded
 * ones.
 *
 * @param server - the server's URL, or a function that chooses a server URL for each request path.
 * @returns one message per mismatched response, describing its first difference.
 */
export async function replayCase(
  server: string | ((path: string) => string),
  golden: GoldenCase,
): Promise<string[]> {
  const urlOf = typeof server === "string" ? () => server : server;
  const disagreements: string[] = [];
  const kept = new Map<string, string>();
  for (const step of golden.steps) {
    const response = await exchange(urlOf, buildRequest(withKept(step, kept), golden.name));
    for (const [name, field] of Object.entries(step.keep ?? {}))
      kept.set(name, (response.body as Record<string, string>)[field] ?? "");
    const wanted = wantedResponse(golden, step);
    const meanings = [
      meaningOf(step, wanted),
      meaningOf(step, withComparableCode(wanted, response)),
    ] as const;
    const tolerance = tolerances[`${golden.name}/${step.id}`];
    const difference = firstDifference(...(tolerance?.(...meanings) ?? meanings));
    if (difference !== undefined) disagreements.push(`${step.id}: ${difference}${explanation(response)}`);
  }
  return disagreements;
}

function withKept(step: Step, kept: ReadonlyMap<string, string>): Step {
  return JSON.parse(
    JSON.stringify(step).replaceAll(/\$\{(\w+)\}/gu, (text, name: string) => kept.get(name) ?? text),
  ) as Step;
}

/**
 * Prepares the actual response for comparison. If the expected response is an error without a
 * Connect code, only the HTTP status can be compared, so the body is dropped.
 */
function withComparableCode(wanted: GoldenResponse, { body, ...response }: GoldenResponse): GoldenResponse {
  const isBare = wanted.status >= 400 && (wanted.body as { code?: unknown } | null)?.code === undefined;
  return { ...response, body: isBare ? null : body };
}

/** Returns the body of an error response, for the test output. */
function explanation({ status, body }: GoldenResponse): string {
  return status < 400 ? "" : ` (${JSON.stringify(body)})`;
}

export function recordedResponse({ name, responses }: GoldenCase, { id }: Pick<Step, "id">): GoldenResponse {
  const response = responses.get(id);
  if (response === undefined) throw new Error(`no recorded response: case=${name} step=${id}`);
  return response;
}

function wantedResponse(golden: GoldenCase, step: Step): GoldenResponse {
  return differences[`${golden.name}/${step.id}`]?.better ?? recordedResponse(golden, step);
}

async function exchange(
  urlOf: (path: string) => string,
  { path, ...request }: HttpRequest,
): Promise<GoldenResponse> {
  const response = await fetch(urlOf(path) + path, { ...(request as RequestInit), redirect: "manual" });
  const text = await response.text();
  const contentType = response.headers.get("content-type")?.split(";")[0] ?? "";
  return { status: response.status, contentType, body: parseBody(text) };
}

function parseBody(text: string): unknown {
  if (text === "") return null;
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return { text };
  }
}
