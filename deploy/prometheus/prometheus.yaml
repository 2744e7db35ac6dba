# The Prometheus of docker-compose.yaml, which feeds the dashboards.
global:
  scrape_interval: 15s
scrape_configs:
  - job_name: hearth
    static_configs:
      - targets: ["hearth:4040", "metastore-0:4040", "metastore-1:4040", "metastore-2:4040"]
