# The data source of the dashboards. Set PROMETHEUS_URL in Grafana's environment.
apiVersion: 1
datasources:
  - name: Prometheus
    uid: prometheus
    type: prometheus
    access: proxy
    url: $PROMETHEUS_URL
    # Grafana derives the window of rates from this, so it must match the scrape interval.
    jsonData: { timeInterval: 15s }
