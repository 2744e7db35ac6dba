import { describe, expect, it } from "@jest/globals";

import { browserProblem, type BrowserRequest } from "./cross-origin-protection.ts";

const trustedHosts = ["profiles.example.com"];
const fromPage = (origin: string, host = new URL(origin).host): BrowserRequest => ({
  origin,
  host,
  fetchSite: undefined,
});

describe("a request that changes data", () => {
  it.each<{ name: string; request: BrowserRequest }>([
    {
      name: "from an agent, under any host name",
      request: { origin: undefined, fetchSite: undefined, host: "hearth.monitoring.svc:4040" },
    },
    { name: "from a page at localhost", request: fromPage("http://localhost:4040") },
    { name: "from a page at an IPv4 address", request: fromPage("http://10.0.0.1:4040") },
    { name: "from a page at an IPv6 address", request: fromPage("http://[::1]:4040") },
    { name: "from a page at a trusted host", request: fromPage("https://profiles.example.com") },
    {
      name: "with a host name in another case",
      request: fromPage("https://profiles.example.com", "Profiles.Example.com"),
    },
    {
      name: "from a page at a trusted host to another name of this server",
      request: fromPage("https://profiles.example.com", "localhost:4040"),
    },
    {
      name: "that the user entered in the browser",
      request: { origin: undefined, fetchSite: "none", host: "localhost:4040" },
    },
    {
      name: "from the server's own page, behind a proxy that changes the host",
      request: { origin: "https://elsewhere.example", fetchSite: "same-origin", host: "10.0.0.1:4040" },
    },
    {
      name: "from Grafana's own page, through its proxy",
      request: { origin: undefined, fetchSite: "same-origin", host: "hearth:4040" },
    },
  ])("is allowed $name", ({ request }) => {
    expect(browserProblem(request, trustedHosts)).toBeUndefined();
  });

  it.each<{ name: string; request: BrowserRequest; want: string }>([
    {
      name: "from a page after DNS rebinding",
      request: fromPage("http://evil.example:4040"),
      want: "host name evil.example:",
    },
    {
      name: "from a page after DNS rebinding that the browser considers the server's own",
      request: { origin: "http://evil.example", fetchSite: "same-origin", host: "evil.example" },
      want: "host name evil.example:",
    },
    {
      name: "at a host name that starts like an IP address",
      request: fromPage("http://10.0.0.1.evil.example"),
      want: "evil",
    },
    {
      name: "at a host name that ends in localhost",
      request: fromPage("http://evil-localhost"),
      want: "evil-localhost",
    },
    {
      name: "from a page of another site",
      request: fromPage("https://evil.example", "localhost:4040"),
      want: "origin=https://evil.example:",
    },
    {
      name: "from a page at another address",
      request: fromPage("http://6.6.6.6", "10.0.0.1:4040"),
      want: "origin=http://6.6.6.6:",
    },
    {
      name: "from a page on another port",
      request: { origin: "http://localhost:3000", fetchSite: "same-site", host: "localhost:4040" },
      want: "origin=http://localhost:3000:",
    },
    {
      name: "from a page with a withheld origin",
      request: { origin: "null", fetchSite: undefined, host: "localhost:4040" },
      want: "origin=null:",
    },
    {
      name: "from another site, through Grafana's proxy",
      request: { origin: undefined, fetchSite: "cross-site", host: "localhost:4040" },
      want: "another site",
    },
    {
      name: "from a sibling site, through Grafana's proxy",
      request: { origin: undefined, fetchSite: "same-site", host: "hearth:4040" },
      want: "host name hearth:",
    },
    {
      name: "without a host",
      request: { origin: "null", fetchSite: undefined, host: "" },
      want: "host name",
    },
  ])("is rejected $name, and the message names the setting to allow it", ({ request, want }) => {
    const problem = browserProblem(request, trustedHosts)?.message;
    expect(problem).toContain(want);
    expect(problem).toContain("-server.trusted-hosts");
  });
});
