import type { BoundedLabel } from "./bounded-label.ts";

/**
 * The names of the counter, gauge and histogram methods that take labels as their first argument.
 */
const METHODS = ["inc", "dec", "set", "observe", "remove"] as const;

type Call = (labels: Readonly<Record<string, string>>, ...rest: readonly unknown[]) => unknown;

/**
 * Patches the methods of `metric` to cap the cardinality of its `tenant` label. Once `tenants` is
 * full, any new tenant is reported under a shared overflow value.
 */
export function boundTenants<M extends object>(metric: M, tenants: BoundedLabel): M {
  const own = metric as Partial<Record<(typeof METHODS)[number], Call>>;
  for (const name of METHODS) {
    const call = own[name]?.bind(metric);
    if (call === undefined) continue;
    own[name] = (labels, ...rest) => call(bounded(labels, tenants), ...rest);
  }
  return metric;
}

function bounded(
  labels: Readonly<Record<string, string>>,
  tenants: BoundedLabel,
): Readonly<Record<string, string>> {
  const { tenant } = labels;
  if (tenant === undefined) return labels;
  const value = tenants.of(tenant);
  return value === tenant ? labels : { ...labels, tenant: value };
}
