# Three single binaries on Google Cloud Storage, behind a gateway and below a path prefix.
pyroscope:
  replicaCount: 3
  config: |
    server:
      http_path_prefix: /profiles
      trusted_hosts: [grafana.example.com]
    storage:
      backend: gcs
      gcs:
        bucket_name: {{ include "pyroscope.fullname" . }}-profiles
  persistence: { storageClassName: fast, size: 20Gi, annotations: { backup: daily } }
auth: { allowOpenIngress: true }
httpRoute:
  enabled: true
  gateway: { name: public, namespace: gateways, sectionName: https }
  hostnames: [example.com, "*.example.org"]
  timeouts: { request: 60s }
