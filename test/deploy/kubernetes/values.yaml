# The test's values for both architectures. Everything has to fit on one node with two cores.
architecture:
  overwriteResources: { requests: { cpu: 50m, memory: 128Mi }, limits: { memory: 1Gi } }
pyroscope:
  workerThreads: 1
  minReadySeconds: 5
  # Within a container, SIGKILL has no effect on process 1.
  shareProcessNamespace: true
  persistence: { size: 1Gi }
  extraEnvFrom: [{ secretRef: { name: s3 } }]
  structuredConfig:
    multitenancy_enabled: true
    storage:
      backend: s3
      s3: { endpoint: "s3:7070", bucket_name: profiles, insecure: true }
    # Snapshots and the removal of compacted objects must all happen within minutes.
    metastore:
      min_ready_duration: 5s
      cleanupdelay: 1m
      raft: { snapshot_interval: 30s, snapshot_threshold: 200, trailing_logs: 400 }
    # The recorded conversations have fixed dates.
    limits:
      {
        reject_older_than: 0s,
        reject_newer_than: 0s,
        max_query_lookback: 0s,
        max_query_length: 0s,
        series_as_pyroscope: true,
      }
# A ClusterRole would outlive the namespace. The scenario `scraping` turns this on.
alloy: { enabled: false }
# No controller has to serve these, but the API server validates them.
auth: { allowOpenIngress: true }
ingress: { enabled: true, className: hearth-test, hosts: [hearth.test] }
