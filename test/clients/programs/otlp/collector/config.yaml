receivers:
  otlp:
    protocols:
      grpc: { transport: unix, endpoint: collector.sock }
exporters:
  otlp_grpc:
    endpoint: ${env:SERVER_URL}
    compression: zstd
    tls: { insecure: true }
  otlp_http:
    endpoint: ${env:SERVER_URL}
service:
  telemetry:
    # By default, the Collector serves its own metrics on a fixed port.
    metrics: { level: none }
  pipelines:
    profiles: { receivers: [otlp], exporters: ["${env:EXPORTER}"] }
