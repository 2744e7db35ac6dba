import { UnavailableError } from "@hearth/errors";
import type { TenantLimits } from "@hearth/limits";
import { sketchRows } from "@hearth/testing";

import type { Protocol, Sketch } from "./protocols.ts";
import type { TestServer, TestTenant } from "./server.ts";

/** If a response waits for about this long, {@link observe} counts that and advances the clock. */
export const WAIT_MS = 1000;

/** Everything that a sender or an operator can see of the pushes of one tenant. */
export interface Effect {
  /** Each stored sample, as `name{labels} stack=value`. */
  readonly stored: readonly string[];
  /** The reasons of the errors that the sender got. */
  readonly errors: readonly string[];
  /** The reasons under which profiles are listed as dropped or rejected. */
  readonly lost: readonly string[];
  /** The reasons in the metric of discarded profiles. */
  readonly discarded: readonly string[];
  /** The settings that the warnings of arrivals name. */
  readonly warnings: readonly string[];
  /** The usage groups whose received bytes have grown, except for `other`. */
  readonly groups: readonly string[];
  /** How many responses waited for the clock. */
  readonly waits: number;
}

/** Sends profiles one after another as a new tenant, and returns their effect. */
export async function observe(
  server: TestServer,
  protocol: Protocol,
  {
    limits,
    profiles,
    isWriterDown,
  }: { limits: Partial<TenantLimits>; profiles: readonly Sketch[]; isWriterDown: boolean },
): Promise<Effect> {
  const tenant = server.newTenant(limits);
  if (isWriterDown) tenant.writer.fail(new UnavailableError("connection refused"));
  const errors: string[] = [];
  let waits = 0;
  for (const profile of profiles) {
    const response = tenant.send(protocol.encode(profile));
    // An artificial delay varies by 10%.
    const sleep = server.clock.nextSleepMs((ms) => Math.abs(ms - WAIT_MS) <= WAIT_MS / 10);
    const sleepMs = await Promise.race([sleep, response.then(() => 0)]);
    if (sleepMs > 0) waits++;
    server.clock.jump(sleepMs);
    const error = protocol.errorOf(await response);
    if (error) errors.push(error.info?.reason.toLowerCase() ?? error.message);
  }
  const arrivals = await tenant.arrivals();
  const metrics = (await server.registry.expose()).body.split("\n");
  const groups = labelValues(metrics, tenant, "usage_group_received_decompressed_total", "usage_group");
  return {
    stored: isWriterDown ? [] : storedSamples(tenant),
    errors,
    lost: arrivals.map(({ reason }) => reason).filter((reason) => reason !== ""),
    discarded: labelValues(metrics, tenant, "discarded_samples_total", "reason"),
    warnings: arrivals.flatMap(({ warnings }) =>
      warnings.map((text) => /\((.*)\)$/u.exec(text)?.[1] ?? text),
    ),
    groups: groups.filter((group) => group !== "other"),
    waits,
  };
}

/** The labels that describe the profile type, or that tell which protocol was used. */
const OWN_LABELS =
  /^(?:__(?:name|profile_type|type|unit|period_type|period_unit|service_name|delta|otel)__|pyroscope_spy|service\.name)$/u;

function storedSamples({ writer }: TestTenant): string[] {
  return writer.columns.flatMap(sketchRows).flatMap(({ labels, samples }) => {
    const shown = Object.entries(labels).filter(([name]) => !OWN_LABELS.test(name));
    const series = `${labels["__name__"]}{${shown.map((pair) => pair.join("=")).join()}}`;
    return samples.map(([stack, value]) => `${series} ${stack}=${value}`);
  });
}

/** Returns the sorted values that a label has in the tenant's series of a metric. */
function labelValues(
  metrics: readonly string[],
  { name }: TestTenant,
  metric: string,
  label: string,
): string[] {
  return metrics
    .filter((line) => line.startsWith(`pyroscope_${metric}{`) && line.includes(`tenant="${name}"`))
    .map((line) => new RegExp(`${label}="([^"]*)"`, "u").exec(line)![1]!)
    .sort();
}
