import {
  defineSettings,
  httpClientFields,
  httpClientProblems,
  setting,
  type SettingsOf,
} from "@hearth/config";

export interface FindingsSettings extends SettingsOf<typeof findingsSettings> {
  /** The time limit for each call to this service. It is the same as for a query. */
  readonly queryTimeoutMs: number;
}

export type AlertSettings = SettingsOf<typeof alertSettings>;

/** The flags are named after the query frontend, because this service runs with it. */
export const findingsSettings = defineSettings("Findings", {
  changeCheckIntervalMs: setting.durationMs({
    flag: "query-frontend.change-check-interval",
    default: "5m",
    doc: "Time between background checks for slower releases and leaks. Their findings are exported as pyroscope_service_change_ratio, and sent to Alertmanager. 0 turns all of this off.",
  }),
  changeCheckProfileTypes: setting.list({
    flag: "query-frontend.change-check-profile-types",
    default: [],
    doc: "IDs of the profile types that are checked in the background, exported and sent. Empty: CPU time, the live heap, goroutines, lock waits and wall time.",
  }),
  checkTimeMs: setting.durationMs({
    flag: "query-frontend.check-time",
    default: "10s",
    min: "1ms",
    category: "experimental",
    doc: "How long one call may wait for the regression checks of many services. It reports the remaining checks as pending.",
  }),
});

/** The labels that Hearth itself gives to an alert. */
const OWN_LABELS = ["alertname", "tenant", "service_name", "profile_type", "version", "library"];
const LABEL = /^([a-zA-Z_][\w.]*)=(.+)$/u;

export const alertSettings = defineSettings(
  "Alerts about slower releases and leaks",
  {
    alertmanagerUrls: setting.list({
      flag: "alerts.alertmanager-urls",
      default: [],
      doc: "URLs of the Alertmanagers that get the findings of all tenants, such as http://alertmanager:9093. Name every member of an Alertmanager cluster. Empty: no alerts.",
    }),
    externalUrl: setting.string({
      flag: "alerts.external-url",
      default: "",
      doc: "URL at which people open Hearth's UI, including any path prefix, such as https://profiles.example.com. Alerts and the results of MCP tools link to it.",
    }),
    labels: setting.list({
      flag: "alerts.labels",
      default: [],
      doc: "Further labels for every alert, such as cluster=eu,severity=warning. Dots in names become underscores.",
    }),
    includeWaiting: setting.bool({
      flag: "alerts.include-waiting",
      default: false,
      doc: "Whether findings about lock waits and wall time send alerts. Waiting does not grow in proportion to load, so more traffic can cause such a finding.",
    }),
    ...httpClientFields("alerts", "Alertmanager"),
  },
  ({ alertmanagerUrls, externalUrl, labels, ...client }) => {
    const problems = httpClientProblems("alerts", client);
    if (!alertmanagerUrls.every(isPlainUrl))
      problems.push(
        "-alerts.alertmanager-urls must be URLs without credentials or a query, such as http://alertmanager:9093; for credentials, see -alerts.basic-auth-username",
      );
    if (alertmanagerUrls.length > 0 && !isPlainUrl(externalUrl))
      problems.push(
        "-alerts.external-url must be the URL of Hearth's UI, such as https://profiles.example.com, because alerts link to it",
      );
    const names = labels.map((label) => labelOf(label)[0]);
    if (
      !labels.every((label) => LABEL.test(label)) ||
      new Set([...names, ...OWN_LABELS]).size < names.length + OWN_LABELS.length
    )
      problems.push(
        `-alerts.labels must be names and values such as cluster=eu, and cannot set a label twice, or ${OWN_LABELS.join(", ")}`,
      );
    return problems;
  },
);

export function extraLabels({ labels }: Pick<AlertSettings, "labels">): Record<string, string> {
  return Object.fromEntries(labels.map(labelOf));
}

/** Alertmanager accepts dots in names only in its newer modes. */
function labelOf(text: string): [name: string, value: string] {
  const [, name = "", value = ""] = LABEL.exec(text) ?? [];
  return [name.replaceAll(".", "_"), value];
}

/** Returns the URL of `path` below a base URL, which may have a path of its own. */
export function urlBelow(base: string, path: string): URL {
  return new URL(path, base.replace(/(?<!\/)\/*$/u, "/"));
}

function isPlainUrl(text: string): boolean {
  const url = URL.parse(text);
  return url !== null && /^https?:$/u.test(url.protocol) && url.href === url.origin + url.pathname;
}
