import type { RuleProgress } from "./progress.ts";

const ESCAPES: Readonly<Record<string, string>> = { "\\": "\\\\", '"': '\\"', "\n": "\\n" };

/**
 * Formats samples in Prometheus's text format. Each has the end of the time range that it measures
 * as its timestamp, so that Prometheus stores it once, however often it asks.
 */
export function formatExposition(rules: readonly Pick<RuleProgress, "endMs" | "samples">[]): string {
  // Several rules may share a metric, whose lines have to be adjacent.
  const byMetric = new Map<string, string[]>();
  for (const { endMs, samples } of rules) {
    for (const { labels, value } of samples) {
      let metric = "";
      const pairs: string[] = [];
      for (let index = 0; index < labels.length; index += 2) {
        const [name, text] = [labels[index]!, labels[index + 1]!];
        if (name === "__name__") metric = text;
        else pairs.push(`${name}="${text.replaceAll(/[\\"\n]/gu, (found) => ESCAPES[found]!)}"`);
      }
      const lines = byMetric.get(metric) ?? [`# TYPE ${metric} gauge\n`];
      byMetric.set(metric, lines);
      lines.push(`${metric}{${pairs.join(",")}} ${value} ${endMs}\n`);
    }
  }
  return [...byMetric.values()].map((lines) => lines.join("")).join("");
}
