# Profiles every program on a Linux host; see docs/guides/ebpf.md. Run it as root:
#
#   HEARTH_URL=http://hearth:4040 HOSTNAME=$(hostname) otelcol-ebpf-profiler \
#     --config ebpf-profiler.yaml --feature-gates=+service.profilesSupport
receivers:
  profiling: {}
processors:
  # The profiler itself does not say on which machine it runs.
  resource:
    attributes: [{ action: insert, key: host.name, value: "${env:HOSTNAME:-unknown}" }]
exporters:
  # For a server with tokens, add what `hearth token new --url …` prints as a second --config.
  otlp_http:
    endpoint: ${env:HEARTH_URL:-http://localhost:4040}
service:
  # Another Collector on this host may already use the port for metrics.
  telemetry: { metrics: { level: none } }
  pipelines:
    profiles: { receivers: [profiling], processors: [resource], exporters: [otlp_http] }
