/*
 * Decides which failures a fault explains. Being close to a fault is not enough: the failure must
 * be one that this fault has to cause. Anything else is a bug that the fault has uncovered.
 */
import type { PublicService } from "../cluster/routes.ts";
import type { Component } from "../durability/components.ts";
import type { Span } from "./day.ts";

/** After an outage or an election, timeouts run out and the backlog drains for this long. */
const AFTERMATH_MS = 20_000;
/** Within this time of a kill, the process is gone and its clients have noticed. */
const BREAK_MS = 5_000;

/** The proxy answers 502 if it loses its server before the response, and otherwise hangs up. */
const BROKEN: ReadonlySet<Status> = new Set([502, "ECONNRESET", "EPIPE"]);
const TIMED_OUT: ReadonlySet<Status> = new Set([504, "timeout"]);
const RETRY_LATER: ReadonlySet<Status> = new Set([429, 503]);
/** Segments that were written during an election are registered a little later. */
const INDEX_GAP = /profiles .*may be missing/u;
const BUCKET_ERROR = /^(?:segment was not stored|request failed|cannot delete objects)/u;

export type FaultKind =
  | { readonly kind: "kill"; readonly component: Component }
  | { readonly kind: "outage" | "restart" };

export type InjectedFault = FaultKind & Span & { readonly name: string };

/** An HTTP status, the code of a socket error, or `timeout`. A result with a warning has 200. */
type Status = number | string;

/** A failed request, or an error in a log. */
export interface Incident {
  readonly timeMs: number;
  /** The tenant or the process. */
  readonly source: string;
  readonly message: string;
  readonly request?: FailedRequest;
}

interface FailedRequest {
  readonly sentMs: number;
  /** The service to which the proxy sends it. */
  readonly service: PublicService;
  readonly status: Status;
}

export function unexplained(incidents: readonly Incident[], faults: readonly InjectedFault[]): Incident[] {
  return incidents.filter((incident) => !faults.some((fault) => explains(fault, incident)));
}

/** A rolling restart explains nothing, because nobody should notice it. */
export function explains(fault: InjectedFault, incident: Incident): boolean {
  if (incident.timeMs < fault.startMs) return false;
  if (fault.kind === "kill") return killExplains(fault, incident);
  return fault.kind === "outage" && outageExplains(fault, incident);
}

/** The other processes must take over, so a kill explains no timeout and no error response. */
function killExplains(
  { component, startMs, endMs }: Span & { readonly component: Component },
  { timeMs, message, request }: Incident,
): boolean {
  if (!request) return false;
  if (request.status === 200)
    return component === "metastore" && INDEX_GAP.test(message) && request.sentMs <= endMs + AFTERMATH_MS;
  return request.service === component && BROKEN.has(request.status) && timeMs <= startMs + BREAK_MS;
}

function outageExplains({ startMs, endMs }: Span, { timeMs, message, request }: Incident): boolean {
  const calmMs = endMs + AFTERMATH_MS;
  if (!request) return BUCKET_ERROR.test(message) && timeMs <= calmMs;
  const { sentMs, status } = request;
  if (status === 200) return sentMs <= calmMs;
  if (RETRY_LATER.has(status)) return timeMs <= calmMs;
  // A request that spent most of its time before or after the trouble was too slow anyway.
  const troubledMs = Math.min(timeMs, calmMs) - Math.max(sentMs, startMs);
  return TIMED_OUT.has(status) && sentMs <= endMs && 2 * troubledMs >= timeMs - sentMs;
}
