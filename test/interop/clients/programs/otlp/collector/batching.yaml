# Merges exports into batches, splits the large ones, and retries until Hearth is back.
receivers:
  otlp:
    protocols:
      http: { endpoint: "${env:RECEIVER}" }
exporters:
  otlp_http:
    endpoint: "http://${env:HEARTH}"
    sending_queue: &queue
      queue_size: 100000
      # Batches that wait for a lost response must not hold up the later ones.
      num_consumers: 100
      batch: { sizer: items, min_size: 20, max_size: 25, flush_timeout: 1s }
    retry_on_failure: &retry { initial_interval: 200ms, max_interval: 1s }
  otlp_grpc:
    endpoint: "${env:HEARTH}"
    tls: { insecure: true }
    sending_queue: *queue
    retry_on_failure: *retry
service:
  telemetry:
    # By default, the Collector serves its own metrics on a fixed port.
    metrics: { level: none }
  pipelines:
    profiles: { receivers: [otlp], exporters: ["${env:EXPORTER}"] }
