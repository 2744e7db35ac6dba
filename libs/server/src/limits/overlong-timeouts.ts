import type { IncomingHttpHeaders } from "node:http";

import { MAX_TIMER_MS } from "@hearth/runtime";

const UNIT_MS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

/**
 * Removes a client's timeout header if the timeout is too long for Node's timers (over 24 days).
 * The call is then subject only to the server's own time limit.
 */
export function dropOverlongTimeouts(headers: IncomingHttpHeaders): void {
  const connectMs = /^\d{1,10}$/u.exec(String(headers["connect-timeout-ms"]))?.[0];
  if (Number(connectMs) > MAX_TIMER_MS) delete headers["connect-timeout-ms"];
  const [, number, unit = ""] = /^(\d{1,8})([HMSmun])$/u.exec(String(headers["grpc-timeout"])) ?? [];
  if (Number(number) * UNIT_MS[unit]! > MAX_TIMER_MS) delete headers["grpc-timeout"];
}
