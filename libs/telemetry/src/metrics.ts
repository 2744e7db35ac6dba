import { scheduler } from "node:timers/promises";

import { assertNever } from "@hearth/errors";
import prom from "prom-client";

import { BoundedLabel, boundTenants } from "./bounded-label.ts";

/**
 * A thin layer over prom-client. All metrics of a service are declared in one list, from which
 * TypeScript derives the labels of each metric, so that a missing label is a compile error.
 *
 *     const metrics = registry.define({
 *       profilesReceived: counter("distributor_profiles_received_total", "…", ["tenant"]),
 *     });
 *     metrics.profilesReceived.inc({ tenant });
 */

/**
 * The labels parameter of a metric's methods, as a tuple type. The tuple is empty for a metric
 * without labels, which removes the parameter.
 */
type Labels<L extends string> = [L] extends [never] ? [] : [labels: Readonly<Record<L, string>>];

export interface Counter<L extends string = never> {
  inc(...args: [...Labels<L>, by?: number]): void;
}

export interface Gauge<L extends string = never> {
  set(...args: [...Labels<L>, value: number]): void;
  inc(...args: [...Labels<L>, by?: number]): void;
  dec(...args: [...Labels<L>, by?: number]): void;
  /** Deletes the series with the given labels. */
  remove(...args: Labels<L>): void;
  /** Deletes all series. This is useful for gauges that are recomputed on every scrape. */
  reset(): void;
}

export interface Histogram<L extends string = never> {
  observe(...args: [...Labels<L>, value: number]): void;
}

export interface MetricSpec<M> {
  readonly type: "counter" | "gauge" | "histogram";
  /** The metric name, without the `pyroscope_` prefix. */
  readonly name: string;
  readonly help: string;
  readonly labels: readonly string[];
  readonly buckets: readonly number[];
  /**
   * Whether the metric is exported without the `pyroscope_` prefix. This is the case for shared
   * components such as the object store.
   */
  readonly unprefixed: boolean;
  /**
   * A phantom field that lets TypeScript infer the metric's type. It is always undefined at run
   * time.
   */
  readonly metric?: M;
}

type Metrics<S extends Specs> = { readonly [K in keyof S]: S[K] extends MetricSpec<infer M> ? M : never };
type Specs = Readonly<Record<string, MetricSpec<unknown>>>;

/** The metric name prefix that existing dashboards and alerts expect. */
const METRIC_PREFIX = "pyroscope_";

/** Declares a counter. Pass `name` without the `pyroscope_` prefix. */
export function counter<L extends string = never>(
  name: string,
  help: string,
  labels: readonly L[] = [],
): MetricSpec<Counter<L>> {
  return { type: "counter", name, help, labels, buckets: [], unprefixed: false };
}

/** Declares a gauge. Pass `name` without the `pyroscope_` prefix. */
export function gauge<L extends string = never>(
  name: string,
  help: string,
  labels: readonly L[] = [],
): MetricSpec<Gauge<L>> {
  return { type: "gauge", name, help, labels, buckets: [], unprefixed: false };
}

/**
 * Declares a histogram.
 *
 * @param buckets - the upper bounds of the buckets, in ascending order. The bounds that dashboards
 *   expect are defined in `buckets.ts`.
 */
export function histogram<L extends string = never>(
  name: string,
  help: string,
  buckets: readonly number[],
  labels: readonly L[] = [],
): MetricSpec<Histogram<L>> {
  return { type: "histogram", name, help, labels, buckets, unprefixed: false };
}

/** Drops the `pyroscope_` prefix from a metric's name. */
export function unprefixed<M>(spec: MetricSpec<M>): MetricSpec<M> {
  return { ...spec, unprefixed: true };
}

/** The response to a Prometheus scrape. */
export interface Exposition {
  readonly contentType: string;
  readonly body: string;
}

export interface MetricSelector {
  /** The metric name, without the `pyroscope_` prefix. */
  readonly name: string;
  /** Selects the sum or the count of a histogram. */
  readonly suffix?: "_sum" | "_count";
  readonly labels?: Readonly<Record<string, string>>;
}

const DEFAULT_MAX_TENANTS = 500;

/**
 * How often the delay of the event loop is sampled. Node includes this interval in each sample.
 * With prom-client's 10 ms, that timer would take most of an idle server's CPU time.
 */
export const LOOP_SAMPLE_MS = 100;

/**
 * The number of characters of output that we render before yielding to the event loop. This
 * corresponds to a few milliseconds of work.
 */
const CHARACTERS_PER_ITERATION = 64 * 1024;

/**
 * Holds all metrics of a process. Create a single registry per process, and pass it to every
 * component that defines metrics.
 */
export class MetricRegistry {
  readonly #registry = new prom.Registry();
  readonly #collectors: (() => void)[] = [];
  readonly #tenants: BoundedLabel;
  /** The scrape response that is currently being rendered, if any. */
  #running: Promise<Exposition> | undefined;
  /**
   * The response that will be rendered once `#running` finishes. It is shared by all scrapes that
   * arrive in the meantime.
   */
  #next: Promise<Exposition> | undefined;

  /**
   * Creates an empty registry. The first `maxTenants` tenants get their own value of the `tenant`
   * label, and any further tenants are reported as `other`. Clients choose tenant names, so without
   * this limit they could create enough series to exhaust memory.
   */
  constructor({ maxTenants = DEFAULT_MAX_TENANTS }: { readonly maxTenants?: number } = {}) {
    this.#tenants = new BoundedLabel(maxTenants);
  }

  /**
   * Creates and registers the metrics declared in `specs`.
   *
   * @throws if a metric with the same name is already registered.
   */
  define<S extends Specs>(specs: S): Metrics<S> {
    const metrics = Object.entries(specs).map(([key, spec]) => [key, this.#make(spec)]);
    return Object.fromEntries(metrics) as Metrics<S>;
  }

  /** Returns `tenant` if it already has series of its own in any metric, and else `other`. */
  existingTenantLabel(tenant: string): string {
    return this.#tenants.existing(tenant);
  }

  /** Calls `collect` before each scrape. Use it to set gauges from current state. */
  onScrape(collect: () => void): void {
    this.#collectors.push(collect);
  }

  /** Adds prom-client's standard `process_…` and `nodejs_…` metrics. */
  collectProcessMetrics(): void {
    prom.collectDefaultMetrics({ register: this.#registry, eventLoopMonitoringPrecision: LOOP_SAMPLE_MS });
  }

  /** Returns the current sum of the series that each selector matches, or 0 if it matches none. */
  async sums<K extends string>(selectors: Readonly<Record<K, MetricSelector>>): Promise<Record<K, number>> {
    for (const collect of this.#collectors) collect();
    const sums: Record<string, number> = {};
    for (const [key, selector] of Object.entries<MetricSelector>(selectors))
      sums[key] = await this.#sum(selector);
    return sums;
  }

  async #sum({ name, suffix, labels = {} }: MetricSelector): Promise<number> {
    const metric = await this.#registry.getSingleMetric(METRIC_PREFIX + name)?.get();
    const series: readonly prom.MetricValueWithName<string>[] = metric?.values ?? [];
    const wanted = Object.entries(labels);
    return series
      .filter(({ metricName }) => suffix === undefined || metricName?.endsWith(suffix))
      .filter((each) => wanted.every(([label, value]) => each.labels[label] === value))
      .reduce((sum, { value }) => sum + value, 0);
  }

  /**
   * Renders all metrics as text. Scrapes that arrive during a render wait for it to finish, and
   * then share a single new render. A burst of concurrent scrapes therefore costs at most two
   * renders, and no scrape receives values that were collected before it arrived.
   */
  expose(): Promise<Exposition> {
    const running = this.#running;
    if (running === undefined)
      return (this.#running = this.#expose().finally(() => (this.#running = undefined)));
    const startNext = (): Promise<Exposition> => {
      this.#next = undefined;
      return this.expose();
    };
    return (this.#next ??= running.then(startNext, startNext));
  }

  async #expose(): Promise<Exposition> {
    for (const collect of this.#collectors) collect();
    return { contentType: this.#registry.contentType, body: await this.#render() };
  }

  /**
   * Renders the metrics as text. With many tenants the output can reach several megabytes, so we
   * render one metric at a time and periodically yield to the event loop.
   */
  async #render(): Promise<string> {
    const parts: string[] = [];
    let characters = 0;
    for (const { name } of this.#registry.getMetricsAsArray()) {
      const part = escapeControls(await this.#registry.getSingleMetricAsString(name));
      parts.push(part);
      characters += part.length;
      if (characters < CHARACTERS_PER_ITERATION) continue;
      characters = 0;
      await scheduler.yield();
    }
    return `${parts.join("\n\n")}\n`;
  }

  #make(spec: MetricSpec<unknown>): unknown {
    const options = {
      name: spec.unprefixed ? spec.name : METRIC_PREFIX + spec.name,
      help: spec.help,
      labelNames: spec.labels,
      registers: [this.#registry],
    };
    const metric = makeMetric(spec, options);
    return spec.labels.includes("tenant") ? boundTenants(metric, this.#tenants) : metric;
  }
}

/**
 * Clients choose some label values, and people read `/metrics` in a terminal. The format has no
 * escape for control characters, so the value gets the text `\u001b`, which keeps its series apart.
 */
function escapeControls(text: string): string {
  return text.replaceAll(
    /[^\P{Cc}\n]|\p{Bidi_Control}/gu,
    (character) => String.raw`\\u` + character.codePointAt(0)!.toString(16).padStart(4, "0"),
  );
}

type MetricOptions = Readonly<Record<"name" | "help", string>> & {
  readonly labelNames: readonly string[];
  readonly registers: prom.Registry[];
};

function makeMetric(spec: MetricSpec<unknown>, options: MetricOptions): prom.Metric {
  switch (spec.type) {
    case "counter":
      return new prom.Counter(options);
    case "gauge":
      return new prom.Gauge(options);
    case "histogram":
      return new prom.Histogram({ ...options, buckets: [...spec.buckets] });
    default:
      return assertNever(spec.type);
  }
}
