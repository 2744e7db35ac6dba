# Prometheus, limits per tenant, and a closed network.
pyroscope:
  structuredConfig: { multitenancy_enabled: true }
  tenantOverrides:
    team-a: { ingestion_rate_mb: 20, max_profile_size_bytes: 16777216 }
ruler:
  enabled: true
  remoteWriteUrl: http://prometheus-operated.monitoring:9090/api/v1/write
  tenantLabel: tenant
serviceMonitor:
  enabled: true
  labels: { release: prometheus }
  interval: 15s
  relabelings: [{ targetLabel: cluster, replacement: production }]
prometheusRule:
  enabled: true
  runbookUrl: https://git.example.com/hearth/docs/operations/runbooks.md
  labels: { release: prometheus }
networkPolicy:
  clients: [{ namespaceSelector: { matchLabels: { profiling: allowed } } }]
  egress: [{ ports: [{ port: 443 }] }]
  remoteWriteReceivers: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } } }]
