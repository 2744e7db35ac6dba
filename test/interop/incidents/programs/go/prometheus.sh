# Starts a Prometheus that scrapes itself.
rm -rf "$POD"
mkdir "$POD"
cat >"$POD/config.yml" <<END
scrape_configs:
  - job_name: prometheus
    scrape_interval: 2s
    static_configs: [{ targets: ["127.0.0.1:$PORT"] }]
END
exec usr/bin/prometheus --config.file="$POD/config.yml" --storage.tsdb.path="$POD/data" \
  --web.listen-address="127.0.0.1:$PORT"
