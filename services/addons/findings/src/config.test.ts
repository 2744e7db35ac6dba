import { describe, expect, it } from "@jest/globals";
import { defaultsOf, renderSettings } from "@hearth/config";

import { alertSettings, extraLabels, type AlertSettings } from "./config.ts";

const valid = {
  ...defaultsOf(alertSettings),
  alertmanagerUrls: ["http://alertmanager:9093", "https://example.com/alertmanager/"],
  externalUrl: "https://profiles.example.com/hearth",
};

describe("the settings for alerts", () => {
  it.each<{ change: Partial<AlertSettings>; flag: string }>([
    { change: { alertmanagerUrls: ["alertmanager:9093"] }, flag: "alertmanager-urls" },
    { change: { alertmanagerUrls: ["http://user:hunter2@alertmanager"] }, flag: "alertmanager-urls" },
    { change: { externalUrl: "" }, flag: "external-url" },
    { change: { labels: ["cluster"] }, flag: "labels" },
    { change: { labels: ["tenant=other"] }, flag: "labels" },
    { change: { labels: ["library=other"] }, flag: "labels" },
    { change: { labels: ["service.name=other"] }, flag: "labels" },
    { change: { labels: ["k8s.cluster=a", "k8s_cluster=b"] }, flag: "labels" },
    { change: { bearerToken: "hunter2", basicAuthUsername: "user" }, flag: "bearer-token" },
    { change: { bearerToken: "hunter2\nx" }, flag: "bearer-token" },
    { change: { basicAuthPassword: "hunter2" }, flag: "basic-auth-password" },
    { change: { headers: "X-Key: hunter2" }, flag: "headers" },
  ])("reject $change, without showing secrets", ({ change, flag }) => {
    const problems = alertSettings.check({ ...valid, ...change });
    expect(problems).toEqual([expect.stringMatching(`^-alerts.${flag} `)]);
    expect(problems.join()).not.toContain("hunter2");
  });

  it("accept label names with dots, and send them with underscores", () => {
    const labels = ["k8s.cluster.name=eu.1"];
    expect(alertSettings.check({ ...valid, labels })).toEqual([]);
    expect(extraLabels({ labels })).toEqual({ k8s_cluster_name: "eu.1" });
  });

  it("hide their secrets in /config", () => {
    const alerts = {
      ...valid,
      bearerToken: "hunter2",
      basicAuthPassword: "hunter2",
      headers: "X-Key=hunter2",
    };
    const text = renderSettings({ alerts: alertSettings }, { alerts }, "diff");
    expect(text).toMatch(/bearer_token:.*basic_auth_password:.*headers:/su);
    expect(text).not.toContain("hunter2");
  });
});
