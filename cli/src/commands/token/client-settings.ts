import { shellWord } from "@hearth/config/command-line";
import type { Role } from "@hearth/tenancy";

export interface Access {
  readonly token: string;
  readonly roles: ReadonlySet<Role>;
  /** The server's address, without a slash at the end. */
  readonly url: string;
  /** The tenant to name in requests. It is undefined if the token has only one. */
  readonly tenant: string | undefined;
}

interface Client {
  readonly role: Role;
  readonly title: string;
  /** Lines that do not apply are falsy. */
  readonly lines: (access: Access) => readonly (string | false | undefined)[];
}

/** Hearth ignores the user name, but several SDKs send no password without one. */
const USER = "hearth";
const CPU_QUERY = "process_cpu:cpu:nanoseconds:cpu:nanoseconds%7B%7D";

const CLIENTS: readonly Client[] = [
  {
    role: "write",
    title: "Go, in pyroscope.Config",
    lines: ({ url, token, tenant }) => [
      `ServerAddress:     "${url}",`,
      `BasicAuthUser:     "${USER}",`,
      `BasicAuthPassword: "${token}",`,
      tenant && `TenantID:          "${tenant}",`,
    ],
  },
  {
    role: "write",
    title: "Java and .NET, in the environment",
    lines: ({ url, token, tenant }) => [
      `export PYROSCOPE_SERVER_ADDRESS=${shellWord(url)}`,
      `export PYROSCOPE_BASIC_AUTH_USER=${USER}`,
      `export PYROSCOPE_BASIC_AUTH_PASSWORD=${token}`,
      tenant && `export PYROSCOPE_TENANT_ID=${shellWord(tenant)}`,
    ],
  },
  {
    role: "write",
    title: "Node.js, in Pyroscope.init",
    lines: ({ url, token, tenant }) => [
      `serverAddress: "${url}",`,
      `basicAuthUser: "${USER}",`,
      `basicAuthPassword: "${token}",`,
      tenant && `tenantID: "${tenant}",`,
    ],
  },
  {
    role: "write",
    title: "Python, in pyroscope.configure",
    lines: ({ url, token, tenant }) => [
      `server_address="${url}",`,
      `basic_auth_username="${USER}",`,
      `basic_auth_password="${token}",`,
      tenant && `tenant_id="${tenant}",`,
    ],
  },
  {
    role: "write",
    title: "Ruby, in Pyroscope.configure",
    lines: ({ url, token, tenant }) => [
      `config.server_address = "${url}"`,
      `config.basic_auth_username = "${USER}"`,
      `config.basic_auth_password = "${token}"`,
      tenant && `config.tenant_id = "${tenant}"`,
    ],
  },
  {
    role: "write",
    title: "Rust, on PyroscopeAgentBuilder",
    lines: ({ url, token, tenant }) => [
      `.url("${url}")`,
      `.basic_auth("${USER}", "${token}")`,
      tenant && `.tenant_id("${tenant}".to_string())`,
    ],
  },
  {
    role: "write",
    title: "Alloy",
    lines: ({ url, token, tenant }) => [
      'pyroscope.write "hearth" {',
      "  endpoint {",
      `    url          = "${url}"`,
      `    bearer_token = "${token}"`,
      tenant && `    headers      = { "X-Scope-OrgID" = "${tenant}" }`,
      "  }",
      "}",
    ],
  },
  { role: "write", title: "OpenTelemetry Collector, with either exporter", lines: collectorLines },
  {
    role: "write",
    title: "profilecli, to upload a profile",
    lines: (access) => [`profilecli upload ${profilecliFlags(access)} cpu.pb.gz`],
  },
  {
    role: "write",
    title: "curl, to upload a profile",
    lines: (access) => [`${curl(access, "/ingest?name=my-service&format=pprof")} --data-binary @cpu.pb.gz`],
  },
  {
    role: "read",
    title: "Grafana, in a file under provisioning/datasources",
    lines: ({ url, token, tenant }) => [
      "apiVersion: 1",
      "datasources:",
      "  - name: Hearth",
      "    type: grafana-pyroscope-datasource",
      "    access: proxy",
      `    url: ${url}`,
      "    basicAuth: true",
      `    basicAuthUser: ${USER}`,
      tenant && "    jsonData: { httpHeaderName1: X-Scope-OrgID }",
      "    secureJsonData:",
      `      basicAuthPassword: ${token}`,
      tenant && `      httpHeaderValue1: "${tenant}"`,
    ],
  },
  {
    role: "read",
    title: "profilecli, to query",
    lines: (access) => [`profilecli query series ${profilecliFlags(access)}`],
  },
  {
    role: "read",
    title: "curl, to query",
    lines: (access) => [curl(access, `/pyroscope/render?query=${CPU_QUERY}&from=now-1h`)],
  },
  { role: "monitor", title: "Prometheus", lines: prometheusLines },
  {
    role: "delete",
    title: "delete-profiles, in the environment",
    lines: ({ token }) => [`export HEARTH_TOKEN=${token}`],
  },
];

/** Returns settings for every client that can make use of the token's roles. */
export function clientSettings(access: Access): { readonly title: string; readonly text: string }[] {
  return CLIENTS.filter(({ role }) => access.roles.has(role)).map(({ title, lines }) => ({
    title,
    text: lines(access).filter(Boolean).join("\n"),
  }));
}

/**
 * Uses plain headers, because the eBPF profiler's image lacks the Collector extension
 * `bearertokenauth`.
 */
function collectorLines({ url, token, tenant }: Access): ReturnType<Client["lines"]> {
  const { protocol, hostname, port } = new URL(url);
  const isSecure = protocol === "https:";
  const headers = [
    "    headers:",
    `      Authorization: Bearer ${token}`,
    tenant && `      X-Scope-OrgID: "${tenant}"`,
  ];
  return [
    "exporters:",
    "  otlp_http:",
    `    endpoint: ${url}`,
    ...headers,
    "  otlp_grpc:",
    `    endpoint: "${hostname}:${port || (isSecure ? 443 : 80)}"`,
    !isSecure && "    tls: { insecure: true }",
    ...headers,
  ];
}

function prometheusLines({ url, token }: Access): string[] {
  const { protocol, host, pathname } = new URL(`${url}/metrics`);
  return [
    "scrape_configs:",
    "  - job_name: hearth",
    `    scheme: ${protocol.slice(0, -1)}`,
    `    metrics_path: ${pathname}`,
    `    authorization: { credentials: ${token} }`,
    `    static_configs: [{ targets: ["${host}"] }]`,
  ];
}

function profilecliFlags({ url, token, tenant }: Access): string {
  return `--url=${shellWord(url)} --token=${token}${tenant ? ` --tenant-id=${shellWord(tenant)}` : ""}`;
}

function curl({ url, token, tenant }: Access, path: string): string {
  const tenantHeader = tenant ? ` -H ${shellWord(`X-Scope-OrgID: ${tenant}`)}` : "";
  return `curl -H 'Authorization: Bearer ${token}'${tenantHeader} ${shellWord(url + path)}`;
}
