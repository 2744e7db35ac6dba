import { shellWord } from "@hearth/runtime/shell-word";

export interface Snippet {
  readonly name: string;
  readonly code: string;
  readonly hint: string;
}

/**
 * Returns examples of sending profiles to the server at `url`.
 *
 * @param tenant - the tenant that senders must name, or "" if multi-tenancy is off.
 * @param needsToken - whether senders need a token. They then take it from `HEARTH_TOKEN`.
 */
export function snippetsFor(
  url: string,
  tenant: string,
  { needsToken }: { readonly needsToken: boolean },
): Snippet[] {
  const withTenant = (text: string): string => tenant && text;
  const withToken = (text: string): string => (needsToken ? text : "");
  const headers = [
    withTenant(`X-Scope-OrgID: "${tenant}"`),
    withToken('Authorization: "Bearer ${env:HEARTH_TOKEN}"'),
  ]
    .filter(Boolean)
    .join(", ");
  return [
    {
      name: "curl",
      hint: "It appears within seconds. To send a file of your own, use --data-binary @cpu.pprof, and keep only the name in the URL.",
      code: `# A small profile: each line is a stack and its number of samples.
printf 'main;parse 300\\nmain;render 100\\n' |
curl --data-binary @- ${withTenant(`-H ${shellWord(`X-Scope-OrgID: ${tenant}`)} `)}\\${withToken('\n  -H "Authorization: Bearer $HEARTH_TOKEN" \\')}
  '${url}/ingest?name=my-service&sampleRate=100'`,
    },
    {
      name: "Go",
      hint: "The first profiles arrive after 15 seconds. The version label lets you compare releases.",
      code: `import "github.com/grafana/pyroscope-go"

pyroscope.Start(pyroscope.Config{
  ApplicationName: "my-service",
  ServerAddress:   "${url}",${withTenant(`\n  TenantID:        "${tenant}",`)}
  Tags:            map[string]string{"version": "1.0.0"},${withToken('\n\n  BasicAuthUser:     "hearth",\n  BasicAuthPassword: os.Getenv("HEARTH_TOKEN"),')}
})`,
    },
    {
      name: "Java",
      hint: "agent.jar is io.pyroscope:agent from Maven Central. The first profiles arrive after 10 seconds.",
      code: `PYROSCOPE_APPLICATION_NAME=my-service \\
PYROSCOPE_SERVER_ADDRESS=${url} \\${withTenant(`\nPYROSCOPE_TENANT_ID=${shellWord(tenant)} \\`)}
PYROSCOPE_LABELS=version=1.0.0 \\${withToken('\nPYROSCOPE_BASIC_AUTH_USER=hearth \\\nPYROSCOPE_BASIC_AUTH_PASSWORD="$HEARTH_TOKEN" \\')}
java -javaagent:agent.jar -jar app.jar`,
    },
    {
      name: "Node.js",
      hint: "The first profiles arrive after 60 seconds.",
      code: `const Pyroscope = require("@pyroscope/nodejs");

Pyroscope.init({
  appName: "my-service",
  serverAddress: "${url}",${withTenant(`\n  tenantID: "${tenant}",`)}${withToken('\n  basicAuthUser: "hearth",\n  basicAuthPassword: process.env.HEARTH_TOKEN,')}
  tags: { version: "1.0.0" },
  wall: { collectCpuTime: true },
  // For TypeScript, in an async function:
  // sourceMapper: await Pyroscope.default.SourceMapper.create(["dist"]),
});
Pyroscope.start();`,
    },
    {
      name: "Python",
      hint: "Install pyroscope-io 2.0.1 or later. If your server forks, run this only in its workers. The first profiles arrive after 10 seconds.",
      code: `${withToken("import os\n")}import pyroscope

pyroscope.configure(
  application_name="my-service",
  server_address="${url}",${withTenant(`\n  tenant_id="${tenant}",`)}${withToken('\n  basic_auth_username="hearth",\n  basic_auth_password=os.environ["HEARTH_TOKEN"],')}
  tags={"version": "1.0.0"},
  # Counts real CPU time, but ignores the labels of tag_wrapper.
  cpu_implementation=pyroscope.ProfilerImplementation.Signal,
)`,
    },
    {
      name: "OpenTelemetry",
      hint: "Start the Collector, version 0.144 or later, with --feature-gates=+service.profilesSupport.",
      code: `exporters:
  otlp_http:
    endpoint: ${url}${headers && `\n    headers: { ${headers} }`}
service:
  pipelines:
    profiles: { receivers: [otlp], exporters: [otlp_http] }`,
    },
    {
      name: "eBPF",
      hint: "This profiles the CPU time of every program, with no change to its code. It needs root and Linux 5.10.",
      code: `# On Kubernetes, add this value to Hearth's chart:
helm upgrade hearth CHART --reuse-values --set ebpf.enabled=true${withTenant(` \\\n  --set ebpf.tenant=${shellWord(tenant)}`)}${withToken(" \\\n  --set ebpf.token.existingSecret=SECRET")}

# On a Linux host, run OpenTelemetry's profiler with this file:
#   sudo ${withToken("--preserve-env=HEARTH_TOKEN ")}otelcol-ebpf-profiler --config ebpf.yaml \\
#     --feature-gates=+service.profilesSupport
receivers: { profiling: {} }
exporters:
  otlp_http:
    endpoint: ${url}${headers && `\n    headers: { ${headers} }`}
service:
  pipelines:
    profiles: { receivers: [profiling], exporters: [otlp_http] }`,
    },
  ];
}
