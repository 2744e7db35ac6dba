import { counter, gauge, type MetricRegistry } from "@hearth/telemetry";

export type ScraperMetrics = ReturnType<typeof scraperMetrics>;

/**
 * Defines the scraper's metrics. Their names are exported with the prefix `pyroscope_`. Prometheus
 * sets the label `job` itself, so ours is called `scrape_job`. A baseline is the previous scrape of
 * a cumulative profile, which is subtracted from the next one.
 */
export function scraperMetrics(registry: MetricRegistry) {
  return registry.define({
    targets: gauge(
      "scraper_targets",
      "Targets that this replica is responsible for, by state: up, down or pending.",
      ["scrape_job", "state"],
    ),
    scrapes: counter("scraper_scrapes_total", "Scrapes, by result: success, or the reason of the failure.", [
      "scrape_job",
      "result",
    ]),
    missedScrapes: counter(
      "scraper_missed_scrapes_total",
      "Scrapes that did not start, because the previous one took too long or the process was held up.",
      ["scrape_job"],
    ),
    baselines: counter(
      "scraper_new_baselines_total",
      "Scrapes of cumulative profiles that yielded no delta, by reason: first, restart or gap.",
      ["scrape_job", "reason"],
    ),
    discoveryFailures: counter("scraper_discovery_failures_total", "Failed attempts to find targets.", [
      "scrape_job",
    ]),
    baselineBytes: gauge("scraper_baseline_bytes", "Memory for the previous values of cumulative profiles."),
    bufferBytes: gauge("scraper_buffer_bytes", "Memory for profiles on their way to a distributor."),
    replicas: gauge("scraper_replicas", "Scrapers that this one knows to be running, including itself."),
    configIsValid: gauge(
      "scraper_config_last_reload_successful",
      "1 if -scrape.config-file was valid when it was last read, and 0 otherwise.",
    ),
  });
}
