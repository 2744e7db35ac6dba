import { type DashboardFile, queries, type Query } from "./dashboard-files.ts";
import { type Prometheus, SCRAPE_SECONDS, type Series } from "./prometheus.ts";

/** The value that is chosen for each variable. The others are set to "All". */
export type Choices = Readonly<Record<string, string>>;

/** Fills in the variables of a dashboard by Grafana's documented rules, and runs its queries. */
export class Viewer {
  readonly #prometheus: Prometheus;
  readonly #choices: Choices;

  constructor(prometheus: Prometheus, choices: Choices) {
    this.#prometheus = prometheus;
    this.#choices = choices;
  }

  /** Returns the options that each variable offers, and the text that replaces it in queries. */
  async variables(dashboard: DashboardFile): Promise<{ options: Record<string, string[]>; texts: Choices }> {
    const options: Record<string, string[]> = {};
    const texts: Record<string, string> = { __rate_interval: `${4 * SCRAPE_SECONDS}s`, ...this.#choices };
    for (const { name, type, query, allValue } of dashboard.templating.list) {
      if (type !== "query") continue;
      const [, selector = "", label = ""] = /^label_values\((.+), (\w+)\)$/u.exec(query) ?? [];
      options[name] = await this.#prometheus.labelValues(fillIn(selector, texts), label);
      texts[name] ??= allValue ?? `(${options[name].join("|")})`;
    }
    return { options, texts };
  }

  async run(query: Pick<Query, "dashboard" | "expression">, sinceUnixMs?: number): Promise<Series[]> {
    const { texts } = await this.variables(query.dashboard);
    return this.#prometheus.query(fillIn(query.expression, texts), sinceUnixMs);
  }

  /** Returns the highest value of a query since the given time, or 0 if it has none. */
  async peak(name: string, sinceUnixMs: number): Promise<number> {
    const series = await this.run(queryNamed(name), sinceUnixMs);
    return Math.max(0, ...series.flatMap(({ values }) => values).filter(Number.isFinite));
  }

  /** Returns the current value of each line of a query, by its text in the legend. */
  async read(name: string): Promise<Record<string, number>> {
    const query = queryNamed(name);
    const series = await this.run(query);
    return Object.fromEntries(series.map((each) => [legendOf(query, each), each.values.at(-1)!]));
  }
}

/** Returns the text that a line has in the legend. A label that the series lacks appears as `?`. */
export function legendOf({ legend }: Query, { labels }: Series): string {
  return legend.replaceAll(/\{\{(\w+)\}\}/gu, (_, label: string) => labels[label] ?? "?");
}

function queryNamed(name: string): Query {
  const query = queries.find((each) => each.name === name);
  if (query === undefined) throw new Error(`no dashboard has the query ${name}`);
  return query;
}

function fillIn(text: string, texts: Choices): string {
  // `$1` belongs to `label_replace`, and Grafana leaves it alone.
  return text.replaceAll(/\$([a-z_]+)/gu, (_, name: string) => {
    if (texts[name] === undefined) throw new Error(`the dashboard has no variable ${name}: ${text}`);
    return texts[name];
  });
}
