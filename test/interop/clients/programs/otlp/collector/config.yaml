# The exporters and their token come from a second file, which `hearth token new` has printed.
receivers:
  otlp:
    protocols:
      grpc: { transport: unix, endpoint: collector.sock }
exporters:
  otlp_grpc: { compression: zstd }
service:
  telemetry:
    # By default, the Collector serves its own metrics on a fixed port.
    metrics: { level: none }
  pipelines:
    profiles: { receivers: [otlp], exporters: ["${env:EXPORTER}"] }
