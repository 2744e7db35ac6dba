# What the chart asks for when it rejects the values files of Pyroscope's chart.
pyroscope:
  image: { repository: hearth }
  persistence: { enabled: true }
  structuredConfig:
    storage: { backend: gcs, gcs: { bucket_name: profiles } }
  components: { ingester: null, compactor: null, querier: null, store-gateway: null, query-scheduler: null }
auth: { allowOpenIngress: true }
minio: { enabled: false }
