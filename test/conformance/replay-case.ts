import { buildRequest, type HttpRequest } from "./build-request.ts";
import { differences } from "./differences.ts";
import { firstDifference } from "./first-difference.ts";
import type { Answer, GoldenCase, Step } from "./golden-case.ts";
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
    const answer = await exchange(urlOf, buildRequest(withKept(step, kept), golden.name));
    for (const [name, field] of Object.entries(step.keep ?? {}))
      kept.set(name, (answer.body as Record<string, string>)[field] ?? "");
    const wanted = wantedAnswer(golden, step);
    const meanings = [meaningOf(step, wanted), meaningOf(step, withComparableCode(wanted, answer))] as const;
    const tolerance = tolerances[`${golden.name}/${step.id}`];
    const difference = firstDifference(...(tolerance?.(...meanings) ?? meanings));
    if (difference !== undefined) disagreements.push(`${step.id}: ${difference}${explanation(answer)}`);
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
function withComparableCode(wanted: Answer, { body, ...answer }: Answer): Answer {
  const isBare = wanted.status >= 400 && (wanted.body as { code?: unknown } | null)?.code === undefined;
  return { ...answer, body: isBare ? null : body };
}

/** Returns the body of an error response, for the test output. */
function explanation({ status, body }: Answer): string {
  return status < 400 ? "" : ` (${JSON.stringify(body)})`;
}

export function recordedAnswer({ name, answers }: GoldenCase, { id }: Pick<Step, "id">): Answer {
  const answer = answers.get(id);
  if (answer === undefined) throw new Error(`no recorded response: case=${name} step=${id}`);
  return answer;
}

function wantedAnswer(golden: GoldenCase, step: Step): Answer {
  return differences[`${golden.name}/${step.id}`]?.better ?? recordedAnswer(golden, step);
}

async function exchange(urlOf: (path: string) => string, { path, ...request }: HttpRequest): Promise<Answer> {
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
