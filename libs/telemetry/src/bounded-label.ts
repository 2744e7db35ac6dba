/**
 * Caps the cardinality of a metric label. The first `capacity` distinct values are kept, and any
 * further value is replaced with `overflow`. Use it for values that clients control, such as scope
 * names, because every distinct value creates a series that is never freed.
 */
export class BoundedLabel {
  readonly #capacity: number;
  readonly #overflow: string;
  readonly #known = new Set<string>();

  constructor(capacity: number, overflow = "other") {
    this.#capacity = capacity;
    this.#overflow = overflow;
  }

  /** Returns the label value to report: `value` itself if it is kept, or else `overflow`. */
  of(value: string): string {
    if (this.#known.has(value)) return value;
    if (this.#known.size >= this.#capacity) return this.#overflow;
    this.#known.add(value);
    return value;
  }

  /** Like {@link of}, but never admits a new value. */
  existing(value: string): string {
    return this.#known.has(value) ? value : this.#overflow;
  }
}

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
