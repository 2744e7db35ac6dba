# Forwards OpenTelemetry profiles to Hearth. It needs the Collector 0.144 or later:
#
#   HEARTH_ENDPOINT=hearth-distributor:4040 otelcol --config collector.yaml --feature-gates=+service.profilesSupport
receivers:
  otlp:
    protocols:
      grpc: { endpoint: "0.0.0.0:4317" }
      http: { endpoint: "0.0.0.0:4318" }
exporters:
  otlp_grpc:
    endpoint: ${env:HEARTH_ENDPOINT:-localhost:4040}
    # For a server with TLS or tokens, use the settings that `hearth token new --url …` prints.
    tls: { insecure: true }
    # Hearth reads the tenant only if multi-tenancy is enabled.
    headers: { X-Scope-OrgID: "${env:HEARTH_TENANT:-anonymous}" }
service:
  pipelines:
    profiles: { receivers: [otlp], exporters: [otlp_grpc] }
