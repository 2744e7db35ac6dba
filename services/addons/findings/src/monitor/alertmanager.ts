/*
 * Keeps one Alertmanager's alerts equal to the findings (slower releases and leaks). Every process
 * that monitors findings sends every alert, because Alertmanager merges alerts with equal labels.
 *
 * An alert is resolved when it is missing from a tenant's current findings. To notice that, we
 * remember what we sent. A new process asks the Alertmanager what earlier processes sent, so no
 * names of services or functions have to be stored, where a deletion of the tenant's data would
 * have to remove them too.
 */
import type { HttpClient } from "@hearth/rpc/outbound";
import { throwIfAborted, type Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import * as z from "zod";

import { extraLabels, urlBelow } from "../config.ts";
import type { MonitorMetrics } from "../metrics.ts";
import type { Report } from "./reporter.ts";
import { ALERT_NAMES, alertFor, comparePage, type Alert, type Settings } from "./alert.ts";

export interface AlertmanagerSettings extends Settings {
  readonly url: string;
  /** Alertmanager resolves an alert by itself if we have not repeated it for this long. */
  readonly lifetimeMs: number;
}

export interface AlertmanagerDeps {
  readonly client: Pick<HttpClient, "send">;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Pick<MonitorMetrics, "alertsSent" | "alertsFailed">;
}

interface SentAlert {
  readonly alert: Alert;
  readonly endsMs: number;
}

const ALERTS_PER_REQUEST = 64;

const strings = z.record(z.string(), z.string());
const listedAlerts = z.array(
  z.object({
    labels: strings,
    annotations: strings,
    startsAt: z.string(),
    endsAt: z.string(),
    generatorURL: z.string().default(""),
  }),
);

export class Alertmanager {
  readonly #settings: AlertmanagerSettings;
  readonly #deps: AlertmanagerDeps;
  /** The alerts that may be firing at the Alertmanager, by their labels. */
  readonly #firing = new Map<string, SentAlert>();
  #hasAdopted = false;
  /** The reports that wait for an earlier request, merged into one. */
  #waiting: Report | undefined;
  #isSending = false;

  constructor(settings: AlertmanagerSettings, deps: AlertmanagerDeps) {
    this.#settings = settings;
    this.#deps = deps;
    for (const counter of [deps.metrics.alertsSent, deps.metrics.alertsFailed])
      counter.inc({ alertmanager: settings.url }, 0);
  }

  /**
   * Fires and resolves the alerts of the tenants in a report. If an earlier call is still at work,
   * that call takes over the report. Failures are logged, and the next report makes up for them.
   */
  async update(report: Report, stop: AbortSignal): Promise<void> {
    const findings = new Map([...(this.#waiting?.findings ?? []), ...report.findings]);
    this.#waiting = { ...report, findings };
    if (this.#isSending) return;
    this.#isSending = true;
    try {
      if (!this.#hasAdopted) await this.#adopt(stop);
      for (let next = this.#takeWaiting(); next; next = this.#takeWaiting()) await this.#send(next, stop);
    } finally {
      this.#isSending = false;
    }
  }

  #takeWaiting(): Report | undefined {
    const report = this.#waiting;
    this.#waiting = undefined;
    return report;
  }

  /**
   * Learns which alerts of this Hearth cluster are firing. We recognize them by their link to our
   * UI, and by our extra labels.
   */
  async #adopt(stop: AbortSignal): Promise<void> {
    const url = this.#apiUrl();
    url.searchParams.set("filter", `alertname=~"${ALERT_NAMES.join("|")}"`);
    const labels = Object.entries(extraLabels(this.#settings));
    try {
      const text = await this.#deps.client.send({ method: "GET", url }, stop);
      for (const { endsAt, ...alert } of listedAlerts.parse(JSON.parse(text))) {
        const isOurs =
          alert.generatorURL.startsWith(comparePage(this.#settings)) &&
          labels.every(([name, value]) => alert.labels[name] === value);
        if (isOurs) this.#firing.set(keyOf(alert), { alert, endsMs: Date.parse(endsAt) });
      }
      this.#hasAdopted = true;
    } catch (error) {
      throwIfAborted(stop);
      const fields = { alertmanager: this.#settings.url, error };
      this.#deps.logger.warn("cannot list the alerts that were sent before this process started", fields);
    }
  }

  async #send(report: Report, stop: AbortSignal): Promise<void> {
    const { clock, client, logger, metrics } = this.#deps;
    const nowMs = clock.nowMs();
    const alerts = this.#plan(report, nowMs);
    const labels = { alertmanager: this.#settings.url };
    // An alert may arrive although its request fails, so it counts as firing from now on.
    for (const each of alerts) if (each.endsMs > nowMs) this.#firing.set(keyOf(each.alert), each);
    while (alerts.length > 0) {
      const batch = alerts.splice(0, ALERTS_PER_REQUEST);
      const headers = { "content-type": "application/json" };
      try {
        const body = JSON.stringify(batch.map((each) => toWire(each, nowMs)));
        await client.send({ method: "POST", url: this.#apiUrl(), headers, body }, stop);
      } catch (error) {
        throwIfAborted(stop);
        metrics.alertsFailed.inc(labels, batch.length + alerts.length);
        logger.warn("cannot send alerts; will retry at the next check", { ...labels, error });
        return;
      }
      metrics.alertsSent.inc(labels, batch.length);
      for (const { alert, endsMs } of batch) if (endsMs <= nowMs) this.#firing.delete(keyOf(alert));
    }
  }

  /** Returns the alerts to fire and those to resolve, which end at `nowMs`. */
  #plan({ findings, allTenants }: Report, nowMs: number): SentAlert[] {
    const planned = new Map<string, SentAlert>();
    for (const [tenant, ofTenant] of findings) {
      for (const found of ofTenant) {
        const alert = alertFor(tenant, found, this.#settings);
        if (!alert) continue;
        const key = keyOf(alert);
        if (!found.finding?.acceptance)
          planned.set(key, { alert, endsMs: nowMs + this.#settings.lifetimeMs });
        // A user has accepted the finding as an expected cost. We resolve its alert with the new
        // summary, so that the notification says who did.
        else if (this.#firing.has(key)) planned.set(key, { alert, endsMs: nowMs });
      }
    }
    for (const [key, { alert, endsMs }] of this.#firing) {
      const { tenant = "" } = alert.labels;
      const isKnown = findings.has(tenant) || allTenants?.has(tenant) === false;
      if (endsMs <= nowMs) this.#firing.delete(key);
      else if (isKnown && !planned.has(key)) planned.set(key, { alert, endsMs: nowMs });
    }
    return [...planned.values()];
  }

  #apiUrl(): URL {
    return urlBelow(this.#settings.url, "api/v2/alerts");
  }
}

function keyOf({ labels }: Alert): string {
  return JSON.stringify(labels, Object.keys(labels).sort());
}

function toWire({ alert, endsMs }: SentAlert, nowMs: number): Alert & { endsAt: string } {
  // Profiles may come from the near future, but Alertmanager rejects an alert that ends too early.
  const startsAt = new Date(Math.min(Date.parse(alert.startsAt), nowMs)).toISOString();
  return { ...alert, startsAt, endsAt: new Date(endsMs).toISOString() };
}
